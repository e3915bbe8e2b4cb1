/**
 * What writing a translator needs: a template for each language, its build, and what has to be installed for it.
 *
 * @module
 */
export { type Language, type LanguageName, LANGUAGES, RUST_TARGET } from "./languages.ts";
export { findTool } from "./find_tool.ts";
export { newTranslator } from "./new_translator.ts";
export { type BuildOptions, buildScriptFile, buildTranslator, readRecipe } from "./build.ts";
export { changedSource } from "./build_record.ts";
export { sourceChanges } from "./source_watch.ts";
