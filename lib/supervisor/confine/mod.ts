/**
 * Starts a program in a process that has only the descriptors, files and addresses that it was given, and that ends with the
 * node. docs/design/isolation.md says what holds it.
 *
 * @module
 */
export { type Confined, type ConfinedOptions, startConfined, whyUnconfinable } from "./confined.ts";
export { socketPair } from "./descriptors.ts";
export { type Fence, type Fences, fencesText } from "./fences.ts";
export { checkGrants } from "./grants.ts";
export { landlockAbi, SINCE as LANDLOCK_SINCE } from "./landlock.ts";
export { canBroker } from "./probes.ts";
export { pathsThatLandlockRefuses } from "./refused_paths.ts";
export type { Grants, Limits } from "./schema.ts";
