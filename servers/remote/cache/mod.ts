/**
 * The tree of another node with a cache of names, attributes and read-ahead: what `/n` mounts (docs/design/remote-cache.md).
 *
 * @module
 */
export { type CachedRemote, cachedRemote } from "./cached_remote.ts";
export type { Clock } from "./leases.ts";
