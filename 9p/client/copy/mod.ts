/**
 * Copies and moves files between two sides. Commands enter here, so that they load no engine.
 *
 * @module
 */
export { copyTree, copyTreeWith, type Intercept } from "./copy.ts";
export { besidePath } from "./listed.ts";
export { moveTree } from "./move.ts";
export { remoteSide } from "./remote_side.ts";
export { serverSide } from "./server_side.ts";
export { syncFile, syncName, syncTree } from "./durable.ts";
