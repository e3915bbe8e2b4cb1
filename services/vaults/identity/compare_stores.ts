import { orAborted } from "../../../lib/async/or_aborted.ts";
import type { Backup } from "../backup/backup.ts";
import { connect } from "../locations.ts";
import { lockWhenFree, type VaultStore } from "../store/mod.ts";

/** Bounds the wait for a disk that hangs, or for another node's lock. */
const TIMEOUT_MS = 30_000;

export type Comparison =
  | { readonly kind: "same" | "separate" | "unknown" }
  | { readonly kind: "one away"; readonly away: Backup; readonly present: Backup };

/**
 * Whether two addresses lead to one store. A copy has every byte of its original, so no stored id can tell. Instead a small
 * object is written through one address, and looked for through the other.
 */
export async function compareStores(one: Backup, other: Backup, signal: AbortSignal): Promise<Comparison> {
  const [oneHead, otherHead] = await Promise.all([newestHead(one, signal), newestHead(other, signal)]);
  if (!oneHead && !otherHead) return { kind: "unknown" };
  if (!oneHead) return { kind: "one away", away: one, present: other };
  if (!otherHead) return { kind: "one away", away: other, present: one };
  if (one.file.folder !== other.file.folder) return { kind: "separate" };
  // One of the two may be full or read-only.
  const isSame = await probe(one, other, signal) ?? await probe(other, one, signal);
  if (isSame !== undefined) return { kind: isSame ? "same" : "separate" };
  return { kind: oneHead === otherHead ? "unknown" : "separate" };
}

function newestHead(backup: Backup, signal: AbortSignal): Promise<string | undefined> {
  return attempt(backup, signal, async (store) => (await store.heads(backup.file.folder)).sort().at(-1));
}

/** After a crash the probe is an unused object, which the next audit removes. */
function probe(writer: Backup, reader: Backup, by: AbortSignal): Promise<boolean | undefined> {
  const { folder } = writer.file;
  const name = crypto.getRandomValues(new Uint8Array(16)).toHex();
  return attempt(writer, by, (store, signal) =>
    writer.betweenUpdates(async () => {
      signal.throwIfAborted();
      await lockWhenFree(store, folder, "write", signal);
      try {
        await store.put(name, Uint8Array.of(0));
        // A bucket uploads in the background, and this waits for it.
        if (await store.get(name) === undefined) return undefined;
        return await attempt(reader, signal, async (store) => {
          await store.lock(folder, "peek");
          return await store.get(name) !== undefined;
        });
      } finally {
        await store.remove(name).finally(() => store.close());
      }
    }));
}

/** Undefined if the vault fails. Its own updates report the reason. */
async function attempt<T>(
  { host, file }: Backup,
  by: AbortSignal,
  act: (store: VaultStore, signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const signal = AbortSignal.any([by, AbortSignal.timeout(TIMEOUT_MS)]);
  let store: VaultStore | undefined;
  try {
    store = await connect(host, file.place, signal);
    return await orAborted(act(store, signal), signal);
  } catch {
    by.throwIfAborted();
    return undefined;
  } finally {
    store?.close();
  }
}
