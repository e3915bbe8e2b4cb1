import { createHash } from "node:crypto";
import { copyKey } from "../../../state/record/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import type { UpdateJob } from "../exchange/mod.ts";
import { LAST_PURGE } from "../../../state/store/noted_purges.ts";

/** The facts about an open volume that an update needs. */
export function volumeFacts(store: VolumeStore, name: string): UpdateJob["volume"] {
  const { index, folder } = store;
  return {
    id: String(index.meta("volume")),
    name,
    folder,
    key: copyKey(index.meta("secret") as Uint8Array).publicKey.toHex(),
    ...store.mode,
    incarnation: incarnationOf(store),
    historyDeletions: Number(index.meta("thinned") ?? 0),
    lacking: index.lacking(),
    snapshots: snapshotsDigest(store),
    seq: index.seq,
    lastPurge: Number(index.meta(LAST_PURGE) ?? 0),
    numbers: index.authors().map(({ author, number }) => [author, number]),
    retention: store.retention,
  };
}

export function incarnationOf({ index }: VolumeStore): string {
  return (index.meta("incarnation") as Uint8Array).toHex();
}

export function snapshotsDigest({ index }: VolumeStore): string {
  const snapshots = index.past.snapshots().map(({ name, sec }) => [name, sec]);
  return snapshots.length === 0 ? "" : createHash("sha256").update(JSON.stringify(snapshots)).digest("hex");
}
