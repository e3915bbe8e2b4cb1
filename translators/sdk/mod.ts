/**
 * The kit for authors of translators: a template for each language, its build, and its required tools.
 *
 * @module
 */
export { type Language, type LanguageName, LANGUAGES, RUST_TARGET } from "./languages.ts";
export { findTool } from "./find_tool.ts";
export { newTranslator } from "./new_translator.ts";
export { type BuildOptions, buildScriptFile, buildTranslator, readRecipe } from "./build.ts";
export { isOldBuild, whyStale } from "./build_record.ts";
export { sourceChanges } from "./source_watch.ts";
export { scriptSources } from "./script_sources.ts";
export { loneDeclarations } from "./script/declarations.ts";
export { trialRun } from "./trial_run.ts";
