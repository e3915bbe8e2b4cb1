/**
 * The operations that change a volume, and their encoding.
 *
 * @module
 */
export { decode, encode } from "./encode.ts";
export { Extents, type ExtentSource } from "./extents.ts";
export type { LeftFile, Logged, Span } from "./logged.ts";
export type * from "./operation.ts";
export { FixedPacker, FixedUnpacker } from "./fixed_packer.ts";
