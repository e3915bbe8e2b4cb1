/**
 * Packages of registries on a node: their pins in lux9.yaml, and the translators that these install.
 *
 * @module
 */
export { obeyRegistry } from "./edits.ts";
export { packageFolder, type Pin, pinIn, REGISTRY_NAME } from "../config/package_pins.ts";
export { applyTranslators, checkTranslator } from "./translators.ts";
