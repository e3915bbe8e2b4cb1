import { pause } from "../../../lib/async/pause.ts";
import { backOffMs, NineError } from "../../../os/mod.ts";
import { listSizes, type VaultStore } from "./vault_store.ts";

const OUTAGE_MS_MAX = 3_600_000;
const RETRY = { firstMs: 1000, lastMs: 30_000 };

/** The provider cannot be reached, or is overloaded. That says nothing about the stored objects. */
export class Outage extends NineError {}

/**
 * Repeats a read until an outage is over, for a job that would lose hours of work by failing. `report` gets the reason for each
 * wait, and undefined afterwards. Throws EHOSTUNREACH when the outage has lasted an hour.
 */
export async function outlastOutage<T>(
  read: () => Promise<T>,
  signal: AbortSignal,
  report: (reason: string | undefined) => void,
): Promise<T> {
  const startMs = performance.now();
  for (let tries = 1;; tries++) {
    try {
      const result = await read();
      if (tries > 1) report(undefined);
      return result;
    } catch (thrown) {
      if (!(thrown instanceof Outage)) throw thrown;
      if (performance.now() - startMs > OUTAGE_MS_MAX) {
        throw new NineError(
          "EHOSTUNREACH",
          `${thrown.message}. That has lasted for an hour: try again later`,
        );
      }
      report(thrown.message);
    }
    await pause(backOffMs(RETRY, tries, Math.random()), signal);
    signal.throwIfAborted();
  }
}

/** A store for a restore: its reads outlast outages, and it changes nothing. */
export function retryingReader(
  store: Pick<VaultStore, "list" | "listSizes" | "get">,
  signal: AbortSignal,
  report: (reason: string | undefined) => void,
): Pick<VaultStore, "list" | "listSizes" | "get" | "put" | "remove"> {
  const refuse = () => Promise.reject(new NineError("EROFS", "A restore does not change the vault"));
  return {
    list: (group) => outlastOutage(() => store.list(group), signal, report),
    listSizes: (group) => outlastOutage(() => listSizes(store, group), signal, report),
    get: (name) => outlastOutage(() => store.get(name), signal, report),
    put: refuse,
    remove: refuse,
  };
}
