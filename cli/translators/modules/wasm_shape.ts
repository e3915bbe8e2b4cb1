import { NineError, reasonOf } from "../../../os/mod.ts";
import { isComponent } from "../../../translators/script/mod.ts";

/** The imports and exports in a module's sections. */
export interface WasmShape {
  /** `wasi_snapshot_preview1.fd_read`, sorted. */
  readonly imports: readonly string[];
  readonly exports: readonly string[];
}

const WASI = "wasi_snapshot_preview1";
const MAGIC = [0x00, 0x61, 0x73, 0x6d];

/**
 * The imports and exports of a WASI command, without running it. Throws EINVAL, naming the kind of file, for a library
 * without `_start`, or a file that is not WebAssembly. Undefined for a component, which only the engine can read.
 */
export async function wasmShape(
  bytes: Uint8Array<ArrayBuffer>,
  what: string,
): Promise<WasmShape | undefined> {
  if (bytes.length < 8 || MAGIC.some((byte, i) => bytes[i] !== byte)) {
    throw new NineError("EINVAL", `${what} is not WebAssembly: it does not begin with \\0asm`);
  }
  if (isComponent(bytes)) return undefined;
  let module: WebAssembly.Module;
  try {
    module = await WebAssembly.compile(bytes);
  } catch (thrown) {
    throw new NineError("EINVAL", `${what} is not a valid WebAssembly module: ${reasonOf(thrown)}`);
  }
  const wanted = WebAssembly.Module.imports(module);
  const brought = WebAssembly.Module.exports(module);
  const strange = wanted.find(({ module }) => module !== WASI);
  if (strange) {
    throw new NineError(
      "EINVAL",
      `${what} imports ${strange.module}.${strange.name}; a translator can import only ${WASI}. ` +
        "It was built for another host, such as a browser or Extism: build it as a WASI command",
    );
  }
  if (!brought.some(({ name, kind }) => name === "_start" && kind === "function")) {
    throw new NineError(
      "EINVAL",
      `${what} exports no _start: build it as a program (a WASI command), not as a library`,
    );
  }
  return {
    imports: wanted.map(({ module, name }) => `${module}.${name}`).sort(),
    exports: brought.map(({ name }) => name).sort(),
  };
}
