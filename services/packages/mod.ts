/**
 * Packages of registries on a node: their pins in lux9.yaml, and the translators that these install.
 *
 * @module
 */
export { obeyRegistry } from "./edits.ts";
export { applyTranslators, checkTranslator } from "./translators.ts";
