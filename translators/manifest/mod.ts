/**
 * A module's description and requests: `manifest.yaml`.
 *
 * @module
 */
export {
  type Capability,
  defaultManifest,
  LIMITS_DEFAULT,
  type Manifest,
  manifestJsonSchema,
  type Parameter,
  parseManifest,
  readsText,
} from "./manifest.ts";
export { joinClock } from "./clock_key.ts";
export { isLongNumber } from "./long_number.ts";
export { NAME } from "./name.ts";
export { runLimits } from "./run_limits.ts";
