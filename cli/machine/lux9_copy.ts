/** Puts Lux9 into a folder as a bundle has it, with its bundled modules, Deno, wasmtime, the npm packages and their notices. */
import { Buffer } from "node:buffer";
import { dirname, join } from "node:path";
import { elfArchitecture } from "../../lib/elf.ts";
import { exists, NineError } from "../../os/mod.ts";
import { launchCommand } from "../../node/releases/versions/launch_command.ts";
import { ownInstallation, packedFiles, runsFromDist } from "../../node/releases/program/mod.ts";
import { bundleModules } from "./bundler/mod.ts";
import { unpackBundle } from "../tar/unpack_bundle.ts";
import { pinned } from "../pins.ts";
import { type Architecture, ARCHITECTURES } from "./architectures.ts";
import { writeNotices } from "./notices/third_party.ts";
import { esbuildFor, runtimeFor } from "./runtime.ts";
import { filesBelow } from "./tools.ts";

/** The sources that a node loads. The others are for commands, browsers and authors of translators. */
const LOADED = /^(?!\.|dist\/|faces\/page\/app\/|translators\/(sdk|gallery)\/).*\.ts$/;

/** Copies the running program. For another architecture, Deno, wasmtime and esbuild are downloaded to `downloads`. */
export async function copyOwnLux9(folder: string, arch: Architecture, downloads: string): Promise<void> {
  const { deno, wasmtime } = await runtimeFor(arch, downloads);
  const files = await packedFiles(ownInstallation());
  files.delete(`.lux9/deno-${Deno.version.deno}/deno`);
  files.set(`.lux9/deno-${pinned("DENO_VERSION")}/deno`, deno);
  files.set(`.lux9/wasmtime-${pinned("WASMTIME_VERSION")}/libwasmtime.so`, wasmtime);
  for (let [path, source] of files) {
    const [, scope, version, name] = /^(.*\/@esbuild)\/linux-\w+\/([^/]+)\/(.*)/.exec(path) ?? [];
    if (scope && arch !== Deno.build.arch) {
      path = `${scope}/linux-${ARCHITECTURES[arch].npm}/${version}/${name}`;
      source = join(await esbuildFor(arch, version, downloads), name);
    }
    Deno.mkdirSync(dirname(join(folder, path)), { recursive: true });
    Deno.copyFileSync(source, join(folder, path));
  }
  // Otherwise the copy has this program's modules, which the launcher has found fresh.
  if (!runsFromDist()) await bundleModules(folder);
  await writeNotices(folder);
}

/** Unpacks a bundle, and returns its architecture. */
export async function unpackLux9(archive: string, folder: string): Promise<Architecture> {
  Deno.mkdirSync(folder);
  await unpackBundle(archive, folder);
  const deno = launchCommand(folder, false).command;
  if (!deno.startsWith(folder) || !exists(join(folder, "machine/main.ts"))) {
    throw new NineError("EINVAL", `${archive} is no bundle, or its version is older than lux9 image`);
  }
  using file = Deno.openSync(deno);
  const header = Buffer.alloc(20);
  file.readSync(header);
  const arch = elfArchitecture(header);
  if (arch === undefined) {
    throw new NineError("EINVAL", `The Deno in ${archive} is not for x86_64 or aarch64`);
  }
  return arch;
}

/** Translates the TypeScript now, since the machine keeps this cache in memory. `at` is the folder's path there. */
export async function precompile(folder: string, at: string): Promise<void> {
  const { success } = await new Deno.Command(Deno.execPath(), {
    args: [
      "install",
      "--quiet",
      "--cached-only",
      "--entrypoint",
      ...filesBelow(folder).filter((path) => LOADED.test(path)),
    ],
    cwd: folder,
    env: { ...launchCommand(folder, false).env, DENO_DIR: join(folder, ".lux9/deno-dir") },
    stdin: "null",
  }).output();
  const cache = join(folder, ".lux9/deno-dir");
  // A failure only makes the machine start more slowly.
  if (success) Deno.renameSync(join(cache, "gen/file", Deno.realPathSync(folder)), join(cache, "compiled"));
  // The other caches hold paths of this machine.
  for (const { name } of [...Deno.readDirSync(cache)]) {
    if (name !== "npm" && name !== "compiled") Deno.removeSync(join(cache, name), { recursive: true });
  }
  if (!success) return;
  Deno.mkdirSync(dirname(join(cache, "gen/file", at)), { recursive: true });
  Deno.renameSync(join(cache, "compiled"), join(cache, "gen/file", at));
}
