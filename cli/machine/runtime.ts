import { join } from "node:path";
import { exists, NineError } from "../../os/mod.ts";
import { downloadPackage } from "../downloads/npm_packages.ts";
import { downloadBinary } from "../downloads/binaries.ts";
import { type Architecture, ARCHITECTURES } from "./architectures.ts";

/** The paths of Deno and libwasmtime.so. For another architecture, they are downloaded to `folder`, once. */
export async function runtimeFor(
  arch: Architecture,
  folder: string,
): Promise<{ deno: string; wasmtime: string }> {
  if (arch === Deno.build.arch) {
    const wasmtime = Deno.env.get("LUX9_WASMTIME") || Deno.env.get("LUX9_WASMTIME_INSTALLED");
    if (wasmtime && exists(wasmtime)) return { deno: Deno.execPath(), wasmtime };
    throw new NineError("ENOENT", "wasmtime is not installed: run lux9 wasmtime");
  }
  return {
    deno: await downloadBinary("deno", arch, folder),
    wasmtime: await downloadBinary("wasmtime", arch, folder),
  };
}

/** The folder of esbuild's package for another architecture. It is the only npm package with machine code. */
export async function esbuildFor(arch: Architecture, version: string, folder: string): Promise<string> {
  const name = `@esbuild/linux-${ARCHITECTURES[arch].npm}`;
  const target = join(folder, `esbuild-${version}-${arch}-package`);
  if (!exists(target)) await downloadPackage(name, version, target);
  return target;
}
