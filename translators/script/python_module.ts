/**
 * The file of a translator in Python. Its first three sections are custom sections:
 *
 * 1. `lux9.python`: a `PythonScript` as JSON, which a run gets in the variable LUX9_SCRIPT
 * 2. `lux9.interpreter`: the component that runs it, compressed with gzip
 * 3. `lux9.files`: the script, its data and its packages, as packed_files.ts describes. Stored modules of 0.3.0 have them in the first section
 *
 * The engine compiles the interpreter under the hash of that section, so only once for all scripts and their edits. The
 * interpreter travels with the script because no two builds of it are equal: each has its own seed for hashes, which decides
 * the order of a set. So the file's hash covers everything that decides a result, and other nodes need no Python.
 */
import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";
import { MODULE_HEAD, section, sectionsOf, startsWithSection, vector } from "./binary.ts";
import { refusal } from "./refusal.ts";
import { checkedScript } from "./script_module.ts";

export interface PythonScript {
  /** The path of the file with the function `translate`. */
  readonly main: string;
  /** The manifest's type for each parameter. */
  readonly types: Readonly<Record<string, string>>;
  /** The paths of the user's own modules, or of all files to compile. */
  readonly sources: readonly string[];
}

const ENCODER = new TextEncoder();
const SCRIPT = vector(ENCODER.encode("lux9.python"));
const INTERPRETER = vector(ENCODER.encode("lux9.interpreter"));
const FILES = vector(ENCODER.encode("lux9.files"));

export function pythonModule(script: PythonScript, interpreter: Uint8Array, files: Uint8Array): Uint8Array {
  return concatenate([
    MODULE_HEAD,
    section(0, SCRIPT, checkedScript(ENCODER.encode(JSON.stringify(script)))),
    section(0, INTERPRETER, interpreter),
    section(0, FILES, files),
    ...refusal("This translator is in Python, and only Lux9 can run it"),
  ]);
}

export function isPythonModule(wasm: Uint8Array): boolean {
  return startsWithSection(wasm, SCRIPT);
}

/** `interpreter` and `files` are views. */
export function pythonPartsOf(
  wasm: Uint8Array,
): { text: string; interpreter: Uint8Array; files?: Uint8Array } {
  const [script, interpreter, rest] = sectionsOf(wasm);
  if (!rest) throw new NineError("EINVAL", "The module is truncated within its script or its interpreter");
  return {
    text: new TextDecoder().decode(checkedScript(script.body.subarray(SCRIPT.length))),
    interpreter: interpreter.body.subarray(INTERPRETER.length),
    files: rest.id === 0 ? rest.body.subarray(FILES.length) : undefined,
  };
}
