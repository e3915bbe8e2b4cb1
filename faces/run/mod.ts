/**
 * Runs a pipeline through `/x` and answers with its output.
 *
 * @module
 */
export { refuseFetch, run } from "./run.ts";
