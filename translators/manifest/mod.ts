/**
 * A module's description and requests: `manifest.yaml`.
 *
 * @module
 */
export { millisecondsOf } from "./amounts.ts";
export {
  type Capability,
  defaultManifest,
  KEY,
  type Limits,
  LIMITS_DEFAULT,
  type Manifest,
  manifestJsonSchema,
  type Parameter,
  parseManifest,
  readsText,
  USING_MAX,
} from "./manifest.ts";
export { NAME } from "./name.ts";
export { runLimits } from "./run_limits.ts";
