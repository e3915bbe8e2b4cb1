/**
 * A read-write tree in memory. It is the server `mem`, and the temporary folder of a translator's sandbox.
 *
 * @module
 */
export { mem, type MemOptions } from "./mem.ts";
