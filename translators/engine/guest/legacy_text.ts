/**
 * Decodes text that is not UTF-8 for Python scripts, and names its encoding for MCP. It borrows the detector in the module `js`, so that all read a file alike.
 * The script asks by the import that reads packed files, since a node of 0.7.0 has no other, and could not run an interpreter that needs one.
 */
import { NineError, PROGRAM_ROOT } from "../../../os/mod.ts";

/** It is followed by a sample that decides the encoding, a space and the text, both in base64. */
export const DECODE_PATH = "/lux9/decode/";

interface Exports {
  readonly memory: WebAssembly.Memory;
  script_buffer(size: number): number;
  decode_legacy(sample: number, sampleSize: number, bytes: number, sizeAt: number): number;
}

let js: WebAssembly.Module | undefined;

/** Returns the encoding's name, a line feed and the text in UTF-8. Each call has its own instance, so no run sees another's data. */
export function decodeLegacy(path: string): Uint8Array {
  const [sample, bytes] = path.slice(DECODE_PATH.length).split(" ", 2).map((text) =>
    Uint8Array.fromBase64(text)
  );
  return decode(sample, bytes);
}

/** The name of the encoding of a text that is not UTF-8. EILSEQ if it is in doubt. */
export function detectLegacy(text: Uint8Array): string {
  return new TextDecoder().decode(decode(text, new Uint8Array(1))).split("\n")[0];
}

function decode(sample: Uint8Array, bytes: Uint8Array): Uint8Array {
  js ??= new WebAssembly.Module(Deno.readFileSync(`${PROGRAM_ROOT}/translators/gallery/js/module.wasm`));
  const imports: Record<string, Record<string, (...args: number[]) => number>> = {};
  for (const { module, name } of WebAssembly.Module.imports(js)) {
    (imports[module] ??= {})[name] = () => {
      throw new Error(`Decoding a text must not call ${name}`);
    };
  }
  // Where the encoding is in doubt, the detector prints why and exits.
  let complaint = "";
  Object.assign(imports.wasi_snapshot_preview1, {
    fd_write(_fd: number, vectors: number, _count: number, writtenAt: number): number {
      const view = new DataView(guest.memory.buffer);
      const size = view.getUint32(vectors + 4, true);
      complaint += new TextDecoder().decode(new Uint8Array(view.buffer, view.getUint32(vectors, true), size));
      view.setUint32(writtenAt, size, true);
      return 0;
    },
    proc_exit(): never {
      throw new NineError("EILSEQ", complaint.trim());
    },
  });
  const guest = new WebAssembly.Instance(js, imports).exports as unknown as Exports;
  const place = (data: Uint8Array): number => {
    const at = guest.script_buffer(data.length);
    new Uint8Array(guest.memory.buffer).set(data, at);
    return at;
  };
  const sizeAt = place(new Uint8Array(Uint32Array.of(bytes.length).buffer));
  const textAt = guest.decode_legacy(place(sample), sample.length, place(bytes), sizeAt);
  const { buffer } = guest.memory;
  return new Uint8Array(buffer, textAt, new DataView(buffer).getUint32(sizeAt, true));
}
