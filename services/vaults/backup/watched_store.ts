import { STALL_MS } from "../../../lib/stages/mod.ts";
import type { VaultLocation } from "../locations.ts";
import type { LockedStore } from "../objects/mod.ts";
import { listSizes, sweep, type VaultStore, type Watchdog, type WatchOptions } from "../store/mod.ts";

/** A node that has crashed keeps its lease on a bucket for a minute. */
const LEASE_STALL_MS = 70_000;

/** The calls of an update, each of which the watchdog sees. */
export function watchedStore(vault: VaultStore, watchdog: Watchdog): LockedStore {
  const watch = <T>(call: Promise<T>): Promise<T> => watchdog.watch(call, { movedMs: () => vault.movedMs });
  return {
    list: (group) => watch(vault.list(group)),
    listSizes: (group) => watch(listSizes(vault, group)),
    get: (name) => watch(vault.get(name)),
    put: (name, bytes) => watch(vault.put(name, bytes)),
    remove: (name) => watch(vault.remove(name)),
    sweep: (unused) => watch(sweep(vault, unused)),
    checkHead: () => watch(Promise.resolve(vault.checkHead?.())),
  };
}

/** How to watch the wait for a vault's lock. */
export function lockWatch(place: VaultLocation): WatchOptions {
  const stallMs = "bucket" in place ? LEASE_STALL_MS : STALL_MS;
  const reason =
    `The vault has been locked for more than ${stallMs / 1000} s: another node or command is using it, ` +
    "or it does not answer. The node continues by itself when the vault is free";
  return { stallMs, reason };
}
