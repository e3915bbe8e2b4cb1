/**
 * A replica's identity: its key, and the incarnation (author) that it writes as.
 *
 * @module
 */
export { MACHINE, type Surroundings } from "./clock_and_random.ts";
export { secretIn } from "./key_file.ts";
export { isTaken } from "./keys_in_use.ts";
export { startNewIncarnation } from "./new_incarnation.ts";
