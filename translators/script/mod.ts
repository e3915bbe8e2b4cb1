/**
 * The file of a translator in TypeScript, JavaScript or Python: a WebAssembly module that only carries its script.
 *
 * @module
 */
export { isComponent, isCoreModule, leb128, readLeb128, section, sectionsOf, vector } from "./binary.ts";
export {
  isScriptModule,
  SCRIPT_HEAD_BYTES,
  scriptModule,
  scriptOf,
  type SourceLocations,
} from "./script_module.ts";
export { isPythonModule, pythonModule, pythonPartsOf } from "./python_module.ts";
export { splitInterpreter } from "./split_interpreter.ts";
export { findUnboundedBuiltin } from "./component_builtins.ts";
export { findPassedComponent } from "./passed_components.ts";
export {
  PACKED_BYTES_MAX,
  type PackedFile,
  type PackedFiles,
  packFiles,
  UNPACKED_BYTES_MAX,
  unpackedBytesOf,
  unpackFiles,
} from "./packed_files.ts";
