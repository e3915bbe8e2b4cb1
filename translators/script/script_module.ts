/**
 * The first section is the custom section `lux9.script`. The engine runs the built-in module js in the place of such a module,
 * with the section's text in the variable LUX9_SCRIPT. So the file is small, is installed, hashed and granted like any other,
 * and needs no compiling. The text has three parts:
 *
 * 1. a line of JSON: `"number"` or `"boolean"` for each parameter that is no text
 * 2. a line of JSON: `SourceLocations`
 * 3. an ES module without imports
 *
 * The other sections are a command that says which Lux9 it needs, for a release that does not know scripts.
 */
import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";
import { MODULE_HEAD, readLeb128, section, startsWithSection, vector } from "./binary.ts";
import { refusal } from "./refusal.ts";

/** Where the code came from. */
export interface SourceLocations {
  readonly files: readonly string[];
  /** For each line of the code: a column from 0, an index in `files` and a line from 1; again where those change. */
  readonly lines: readonly (readonly number[])[];
}

const utf8 = (text: string) => new TextEncoder().encode(text);
const NAME = vector(utf8("lux9.script"));
/** A run may have to copy and parse it. The largest popular packages, such as jsdom, take half of this. */
const SCRIPT_BYTES_MAX = 32 * 1024 * 1024;
/** `isScriptModule` and `isPythonModule` look at no more. */
export const SCRIPT_HEAD_BYTES: number = MODULE_HEAD.length + 6 + NAME.length;

export function scriptModule(
  code: string,
  types: Readonly<Record<string, "number" | "boolean">>,
  locations: SourceLocations,
): Uint8Array {
  const text = checkedScript(utf8(`${JSON.stringify(types)}\n${JSON.stringify(locations)}\n${code}`));
  return concatenate([
    MODULE_HEAD,
    section(0, NAME, text),
    ...refusal("This translator is a script, and needs a Lux9 that has the module js"),
  ]);
}

export function isScriptModule(wasm: Uint8Array): boolean {
  return startsWithSection(wasm, NAME);
}

/** The text of a script module. */
export function scriptOf(wasm: Uint8Array): string {
  const [size, start] = readLeb128(wasm, MODULE_HEAD.length + 1);
  if (start + size > wasm.length) throw new NineError("EINVAL", "The module is truncated within its script");
  return new TextDecoder().decode(checkedScript(wasm.subarray(start + NAME.length, start + size)));
}

/** The text, if it fits into the variable. */
export function checkedScript(text: Uint8Array): Uint8Array {
  if (text.length > SCRIPT_BYTES_MAX) {
    throw new NineError(
      "EFBIG",
      `The script has ${text.length} bytes; the limit is ${SCRIPT_BYTES_MAX}. Import less, or write a server, which runs on real Deno: lux9 server new`,
    );
  }
  if (text.includes(0)) throw new NineError("EINVAL", "The script has a NUL character: write it as \\0");
  return text;
}
