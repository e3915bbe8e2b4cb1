/**
 * The control channel between a node and the process of a TypeScript server: its descriptors, messages and frames.
 *
 * @module
 */
export { ControlChannel, DATA_BYTES_MAX, type Received } from "./channel.ts";
export { FD, type Load, type Order, type Report, SAVED_BYTES_MAX } from "./messages.ts";
export type { BuiltInContext } from "./built_in_context.ts";
