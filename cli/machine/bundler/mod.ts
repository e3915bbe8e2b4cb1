/**
 * Bundles the program's modules into `dist/`, from which an installed Lux9 starts faster and in less memory.
 * docs/design/releases.md#bundled-modules explains the design.
 *
 * @module
 */
export { bundleModules } from "./bundle_modules.ts";
