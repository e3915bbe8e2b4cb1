/**
 * The versions of servers that are programs or scripts: which files are their code, the copy of those, and its links to live data.
 *
 * @module
 */
export { copyProgram } from "./copy_program.ts";
export { canRunInPlace, pathIn, programOf, sourceFile } from "./source_file.ts";
export { keepLinking, linkData } from "./link_data.ts";
export { languageOf } from "./code_files.ts";
export { changedLiveCode } from "./live_code.ts";
export { withStartAdvice } from "./start_advice.ts";
