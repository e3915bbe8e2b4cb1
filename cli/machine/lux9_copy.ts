/** Puts Lux9 into a folder as a bundle has it, with Deno, wasmtime and the npm packages. */
import { Buffer } from "node:buffer";
import { dirname, join } from "node:path";
import { elfArchitecture } from "../../lib/elf.ts";
import { exists, NineError, PROGRAM_ROOT } from "../../os/mod.ts";
import { launchCommand } from "../../node/releases/versions/launch_command.ts";
import { unpackBundle } from "../tar/unpack_bundle.ts";
import { pinned } from "../pins.ts";
import type { Architecture } from "./architectures.ts";
import { runtimeFor } from "./runtime.ts";
import { filesBelow } from "./tools.ts";

const PACKAGES = ".lux9/deno-dir/npm";
/** The sources that a node loads. The others are for commands, browsers and authors of translators. */
const LOADED = /^(?!\.|faces\/page\/app\/|translators\/(sdk|gallery)\/).*\.ts$/;

/** Copies the running program. For another architecture, Deno and wasmtime are downloaded to `downloads`. */
export async function copyOwnLux9(folder: string, arch: Architecture, downloads: string): Promise<void> {
  const { deno, wasmtime } = await runtimeFor(arch, downloads);
  const { files }: { files: string[] } = JSON.parse(
    Deno.readTextFileSync(join(PROGRAM_ROOT, "package.json")),
  );
  const isPacked = packedBy(files);
  const copy = (source: string, path: string) => {
    Deno.mkdirSync(dirname(join(folder, path)), { recursive: true });
    Deno.copyFileSync(source, join(folder, path));
  };
  for (const path of filesBelow(PROGRAM_ROOT, (path) => path.includes("/") || files.includes(`${path}/`))) {
    if (isPacked(path) || path === "lux9" || path === "package.json") copy(join(PROGRAM_ROOT, path), path);
  }
  const packages = join(Deno.env.get("DENO_DIR") ?? join(PROGRAM_ROOT, ".lux9/deno-dir"), "npm");
  for (const path of filesBelow(packages)) {
    if (isPacked(`${PACKAGES}/${path}`)) copy(join(packages, path), `${PACKAGES}/${path}`);
  }
  copy(deno, `.lux9/deno-${pinned("DENO_VERSION")}/deno`);
  copy(wasmtime, `.lux9/wasmtime-${pinned("WASMTIME_VERSION")}/libwasmtime.so`);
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

/** Whether `files` of package.json takes a path: the last pattern that matches it, or a folder above it, decides. */
export function packedBy(files: readonly string[]): (path: string) => boolean {
  const syntax: Readonly<Record<string, string>> = {
    "**/": "(?:.*/)?",
    "*": "[^/]*",
    "{": "(?:",
    ",": "|",
    "}": ")",
    ".": "\\.",
  };
  const rules = files.map((pattern) => {
    const source = pattern.replace(/^!/, "").replace(/\*\*\/|[*{,}.]/g, (token) => syntax[token]);
    return { takes: !pattern.startsWith("!"), regExp: new RegExp(`^${source}(?:(?<=/)|/|$)`) };
  });
  return (path) => rules.findLast(({ regExp }) => regExp.test(path))?.takes ?? false;
}
