import { NineError, PROGRAM_ROOT, statIfThere } from "../../os/mod.ts";
import { type Library, SYMBOLS } from "./symbols.ts";

export const WASMTIME_VERSION = "51.0.0";
/** Of `_libwasmtime.so` in the wheel. The launcher (`lux9`) checks the same. */
export const WASMTIME_SHA256: string = {
  x86_64: "e3b6f82a76730979875b0c336e573583e1bd9deb052ac44be771e19b1dc51e00",
  aarch64: "ed81f5ae191b0215640b9ea6df1ea16205240e70f2c238333065badca78cd3c2",
}[Deno.build.arch];
/** The hint for a missing library. */
export const WASMTIME_HOW =
  `run \`lux9 wasmtime\`, which installs it, or set LUX9_WASMTIME to the path of libwasmtime.so ${WASMTIME_VERSION}`;

/** Where the launcher puts it in a checkout. */
const BESIDE = `${PROGRAM_ROOT}/.lux9/wasmtime-${WASMTIME_VERSION}/libwasmtime.so`;

/** The path of the library, or ENOSYS with what to run. Costs one look at the file system. */
export function findLibrary(): string {
  const named = Deno.env.get("LUX9_WASMTIME");
  // The launcher says where it is, as an installed program may not be written to.
  const path = named || Deno.env.get("LUX9_WASMTIME_INSTALLED") || BESIDE;
  if (statIfThere(path)?.isFile) return path;
  throw new NineError(
    "ENOSYS",
    named
      ? `LUX9_WASMTIME is ${named}, which is not a readable file; translators need libwasmtime.so ${WASMTIME_VERSION}`
      : `Translators need wasmtime ${WASMTIME_VERSION}, which is not installed; ${WASMTIME_HOW}`,
  );
}

/**
 * Throws unless the file is the pinned one. Another copy, which LUX9_WASMTIME names, is its owner's choice:
 * only the self-test checks it.
 */
export function checkLibrary(path: string): void {
  if (Deno.env.get("LUX9_WASMTIME")) return;
  const digest = digestOf(path);
  if (digest === WASMTIME_SHA256) return;
  throw new NineError(
    "ENOSYS",
    `${path} is not the pinned wasmtime ${WASMTIME_VERSION}: its sha256 is ${digest}, not ${WASMTIME_SHA256}; remove it and ${WASMTIME_HOW}`,
  );
}

/** Opens a library that was checked. Native code of the process from here on. */
export function openLibrary(path: string): Library {
  try {
    return Deno.dlopen(path, SYMBOLS);
  } catch (error) {
    throw new NineError(
      "ENOSYS",
      `${path} cannot be used as wasmtime ${WASMTIME_VERSION}: ${(error as Error).message}; ${WASMTIME_HOW}`,
    );
  }
}

/** In pieces: 30 MB at once would stay with the isolate. */
function digestOf(path: string): string {
  const hash = process.getBuiltinModule("node:crypto").createHash("sha256");
  const piece = new Uint8Array(256 * 1024);
  using file = Deno.openSync(path);
  for (let count = file.readSync(piece); count !== null; count = file.readSync(piece)) {
    hash.update(piece.subarray(0, count));
  }
  return hash.digest("hex");
}
