/**
 * The file of a translator in TypeScript or JavaScript: a WebAssembly module that only carries its script.
 *
 * @module
 */
export { leb128, readLeb128, section, vector } from "./binary.ts";
export { isScriptModule, type Places, SCRIPT_HEAD_BYTES, scriptModule, scriptOf } from "./script_module.ts";
