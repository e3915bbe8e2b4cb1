/**
 * The messages of `/log/watch`, and its client. They are not in `../mod.ts`, whose exports are public.
 *
 * @module
 */
export { linesOf } from "./lines_of.ts";
export * from "./messages.ts";
export { isRefusal, WatchClient } from "./watch_client.ts";
