/**
 * The tree of a node: file servers mounted, bound and unioned, behind one guard, with events for every change.
 *
 * @module
 */
export type { Origin } from "./aliases.ts";
export type { AuditEntry, Auditor } from "./auditor.ts";
export type { BorrowRequest, Borrows, Loan } from "./borrows/mod.ts";
export { type ChangeEvent, Events, type View } from "./events.ts";
export { type MountOptions, Namespace, type Order } from "./namespace.ts";
export type { PathLock } from "./path_locks.ts";
export { namesOf, type Owner } from "./tree.ts";
export { unlistedServers } from "./union_listing.ts";

/** Most nodes never borrow. */
export function loadBorrows(): Promise<typeof import("./borrows/mod.ts")> {
  return import(import.meta.resolve("./borrows/mod.ts"));
}

/** Most nodes never get a WebDAV lock. */
export function loadPathLocks(): Promise<typeof import("./path_locks.ts")> {
  return import(import.meta.resolve("./path_locks.ts"));
}
export { namesIn } from "./aliases.ts";
export { permits } from "./permission.ts";
