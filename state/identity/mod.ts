/**
 * A replica's identity: its key, and the incarnation (author) that it writes as.
 *
 * @module
 */
export { type ClockAndRandom, MACHINE } from "./clock_and_random.ts";
export { secretIn } from "./key_file.ts";
export { isKeyInUse } from "./keys_in_use.ts";
export { startNewIncarnation } from "./new_incarnation.ts";
