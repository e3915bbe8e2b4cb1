/**
 * WASI preview 1 (wasi_snapshot_preview1), the whole of it, as a table of functions over a guest's memory. It
 * is pure: files come from a FileServer that answers at once, and streams, clock, randomness and sleep from
 * the embedder. It works with any engine. preview2/ has the part of WASI 0.2 that a filter needs.
 *
 * @module
 */
export { RunClock } from "./clock.ts";
export type { Input, Output } from "./descriptor.ts";
export type { FileInput } from "./file_input.ts";
export type { WasiFunction } from "./function.ts";
export { WASI_FUNCTIONS, WASI_MODULE } from "./functions.ts";
export { type Preopen, type WasiOptions, WasiProcess } from "./process.ts";
export { ChaCha20, SEED_BYTES } from "./random.ts";
export { WasiExit, WasiStop } from "./stop.ts";
