/**
 * What every process and Worker of Lux9 sets up for itself.
 *
 * @module
 */
export { ABANDONED, surviveAbandonedPromises } from "./abandoned_promises.ts";
export { Subscribers } from "./subscribers.ts";

/** Flags for `deno run`, so that SIGUSR1 does not open the inspector. The launcher has the same. */
export const NO_INSPECTOR: readonly string[] = ["--preload", import.meta.resolve("./no_inspector.ts")];
