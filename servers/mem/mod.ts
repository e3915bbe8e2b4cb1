/**
 * A complete read-write tree in memory: the reference server.
 *
 * @module
 */
export { mem, type MemOptions } from "../../9p/memory/mod.ts";
