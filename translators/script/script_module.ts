/**
 * The first section is the custom section `lux9.script`. The engine runs the built-in module js in the place of such a module,
 * with the section's text in the variable LUX9_SCRIPT. So the file is small, is installed, hashed and granted like any other,
 * and needs no compiling. The text has three parts:
 *
 * 1. a line of JSON: `"number"` or `"boolean"` for each parameter that is no text
 * 2. a line of JSON: `Places`
 * 3. an ES module without imports
 *
 * The other sections are a command that says which Lux9 it needs, for a release that does not know scripts.
 */
import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";
import { readLeb128, section, vector } from "./binary.ts";

/** Where the code came from. */
export interface Places {
  readonly files: readonly string[];
  /** For each line of the code: a column from 0, an index in `files` and a line from 1; again where those change. */
  readonly lines: readonly (readonly number[])[];
}

const utf8 = (text: string) => new TextEncoder().encode(text);
const HEAD = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);
const NAME = vector(utf8("lux9.script"));
/** Each run copies and parses it. */
const SCRIPT_BYTES_MAX = 8 * 1024 * 1024;
/** `isScriptModule` looks at no more. */
export const SCRIPT_HEAD_BYTES: number = HEAD.length + 6 + NAME.length;

export function scriptModule(
  code: string,
  types: Readonly<Record<string, "number" | "boolean">>,
  places: Places,
): Uint8Array {
  const text = checked(utf8(`${JSON.stringify(types)}\n${JSON.stringify(places)}\n${code}`));
  return concatenate([HEAD, section(0, NAME, text), ...refusal()]);
}

export function isScriptModule(wasm: Uint8Array): boolean {
  const [, start] = readLeb128(wasm, HEAD.length + 1);
  return [...HEAD, 0].every((byte, i) => wasm[i] === byte) &&
    NAME.every((byte, i) => wasm[start + i] === byte);
}

/** The text of a script module. */
export function scriptOf(wasm: Uint8Array): string {
  const [size, start] = readLeb128(wasm, HEAD.length + 1);
  if (start + size > wasm.length) throw new NineError("EINVAL", "The module is truncated within its script");
  return new TextDecoder().decode(checked(wasm.subarray(start + NAME.length, start + size)));
}

function checked(text: Uint8Array): Uint8Array {
  if (text.length > SCRIPT_BYTES_MAX) {
    throw new NineError("EFBIG", `The script has ${text.length} bytes; the limit is ${SCRIPT_BYTES_MAX}`);
  }
  if (text.includes(0)) throw new NineError("EINVAL", "The script has a NUL character: write it as \\0");
  return text;
}

/** The sections of `_start() { fd_write(2, …); proc_exit(1) }`. */
function refusal(): Uint8Array[] {
  const [I32, FUNCTION_TYPE, I32_CONST, CALL, DROP, END] = [0x7f, 0x60, 0x41, 0x10, 0x1a, 0x0b];
  const name = (text: string) => vector(utf8(text));
  const wasi = name("wasi_snapshot_preview1");
  const words = utf8("This translator is a script, and needs a Lux9 that has the module js\n");
  const constants = (...values: number[]) => values.flatMap((value) => [I32_CONST, value]);
  return [
    section(1, [
      3,
      FUNCTION_TYPE,
      4,
      I32,
      I32,
      I32,
      I32,
      1,
      I32,
      FUNCTION_TYPE,
      1,
      I32,
      0,
      FUNCTION_TYPE,
      0,
      0,
    ]),
    section(2, [2], wasi, name("fd_write"), [0, 0], wasi, name("proc_exit"), [0, 1]),
    section(3, [1, 2]),
    section(5, [1, 0, 1]),
    section(7, [2], name("memory"), [2, 0], name("_start"), [0, 2]),
    section(10, [1], vector([0, ...constants(2, 0, 1, 0), CALL, 0, DROP, ...constants(1), CALL, 1, END])),
    section(11, [1, 0, ...constants(0), END], vector([8, 0, 0, 0, words.length, 0, 0, 0], words)),
  ];
}
