import { join } from "node:path";
import { exists, NineError } from "../../os/mod.ts";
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
  if (!exists(deno)) {
    const flags = ["--force", "--no-save", "--no-audit", "--ignore-scripts"];
    await runTool("npm", ["install", ...flags, "--prefix", denoFolder, `${name}@${pinned("DENO_VERSION")}`]);
  }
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
