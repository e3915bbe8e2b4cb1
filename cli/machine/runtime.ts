import { join } from "node:path";
import { exists, NineError, PROGRAM_ROOT } from "../../os/mod.ts";
import { checkPinned, pinned } from "../pins.ts";
import { type Architecture, ARCHITECTURES } from "./architectures.ts";
import { runTool } from "./tools.ts";

/** The paths of Deno and libwasmtime.so. For another architecture, npm and pip bring them to `folder`, once. */
export async function runtimeFor(
  arch: Architecture,
  folder: string,
): Promise<{ deno: string; wasmtime: string }> {
  if (arch === Deno.build.arch) {
    const wasmtime = Deno.env.get("LUX9_WASMTIME") || Deno.env.get("LUX9_WASMTIME_INSTALLED");
    if (wasmtime && exists(wasmtime)) return { deno: Deno.execPath(), wasmtime };
    throw new NineError("ENOENT", "wasmtime is not installed: run lux9 wasmtime");
  }
  Deno.mkdirSync(folder, { recursive: true });
  const name = `@deno/linux-${ARCHITECTURES[arch].npm}-glibc`;
  const [denoFolder, wasmtimeFolder] = [
    `deno-${pinned("DENO_VERSION")}`,
    `wasmtime-${pinned("WASMTIME_VERSION")}`,
  ]
    .map((versioned) => join(folder, `${versioned}-${arch}`));
  const deno = join(denoFolder, "node_modules", name, "deno");
  if (!exists(deno)) await npmInstall(`${name}@${pinned("DENO_VERSION")}`, denoFolder);
  const wasmtime = join(wasmtimeFolder, `wasmtime/linux-${arch}/_libwasmtime.so`);
  if (!exists(wasmtime)) {
    const flags = ["--no-deps", `--platform=manylinux2014_${arch}`, `--target=${wasmtimeFolder}`];
    await runTool("python3", ["-m", "pip", "install", ...flags, `wasmtime==${pinned("WASMTIME_VERSION")}`]);
  }
  checkPinned(deno, `DENO_SHA256_${arch}`);
  checkPinned(wasmtime, `WASMTIME_SHA256_${arch}`);
  Deno.chmodSync(deno, 0o755);
  return { deno, wasmtime };
}

/** The folder of esbuild's package for another architecture. It is the only npm package with machine code. */
export async function esbuildFor(arch: Architecture, version: string, folder: string): Promise<string> {
  const name = `@esbuild/linux-${ARCHITECTURES[arch].npm}`;
  const [id, prefix] = [`${name}@${version}`, join(folder, `esbuild-${version}-${arch}`)];
  const record = join(prefix, "node_modules/.package-lock.json");
  if (!exists(record)) await npmInstall(id, prefix);
  const { integrity } = JSON.parse(Deno.readTextFileSync(join(PROGRAM_ROOT, "deno.lock"))).npm[id];
  if (Deno.readTextFileSync(record).includes(integrity)) return join(prefix, "node_modules", name);
  throw new NineError(
    "EINVAL",
    `${id} from npm lacks the hash that deno.lock names: remove ${prefix}, and check npm's registry`,
  );
}

async function npmInstall(id: string, prefix: string): Promise<void> {
  await runTool("npm", [
    "install",
    "--force",
    "--no-save",
    "--no-audit",
    "--ignore-scripts",
    "--prefix",
    prefix,
    id,
  ]);
}
