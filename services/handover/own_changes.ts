/** Finds what this node has changed in shared volumes while a command ran. */
import { reasonOf } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { PendingPaths } from "../folders/folder_handover.ts";
import { changedPaths } from "./changed_paths.ts";
import { handedFiles } from "./handed_files.ts";
import { countsOf, type Host, meshOf, replicasOf, storeOf } from "./host.ts";
import type { Change, HandedFile, Note, Unsent } from "./note.ts";

/** This node's state just before a command starts. */
export interface Baseline {
  readonly startMs: number;
  /** By share. */
  readonly replicas: ReadonlyMap<string, ReplicaBaseline>;
}

interface ReplicaBaseline {
  /** The last operation in its log. */
  readonly logged: number;
  /** The number of records of each of this node's authors. */
  readonly counts: ReadonlyMap<string, number>;
  readonly pending?: PendingPaths | undefined;
}

export interface OwnChanges {
  readonly changes: Change[];
  readonly files: HandedFile[];
  readonly unsent: Unsent[];
  /** The entries of the note for this node's earlier changes, which have reached their volumes now. */
  readonly sent: Unsent[];
  readonly warnings: string[];
}

export async function baselineOf(host: Host): Promise<Baseline> {
  const replicas = new Map<string, ReplicaBaseline>();
  for (const replica of replicasOf(host)) {
    const store = await storeOf(host, replica);
    if (store === undefined) continue;
    const pending = await host.folders.pendingPaths(replica.volume);
    const counts = countsOf(host, store, host.agreed.member).map(({ author, number }) =>
      [author, number] as const
    );
    replicas.set(replica.share, { logged: store.log.last, counts: new Map(counts), pending });
  }
  return { startMs: Date.now(), replicas };
}

/** Without a baseline, as after an upgrade of the node, all of its changes count. */
export async function ownChanges(
  host: Host,
  note: Note,
  baseline: Baseline | undefined,
  signal: AbortSignal,
): Promise<OwnChanges> {
  const endMs = Date.now();
  const node = meshOf(host).kept.key;
  const found: OwnChanges = { changes: [], files: [], unsent: [], sent: [], warnings: [] };
  await Promise.all(
    replicasOf(host).map(async (replica) => {
      const { share, volume } = replica;
      const store = await storeOf(host, replica);
      if (store === undefined) return;
      const earlier = note.unsent.find((one) => one.share === share && one.node === node);
      const sinceMs = earlier?.sinceMs ?? baseline?.startMs ?? Math.floor(performance.timeOrigin);
      const before = baseline?.replicas.get(share);
      let trouble: string | undefined;
      try {
        trouble = await host.folders.awaitSent(volume, { sinceMs, endMs, pending: before?.pending }, signal);
        if (earlier || store.log.last !== before?.logged) await makeRecords(store);
      } catch (thrown) {
        trouble ??= reasonOf(thrown);
      }
      if (trouble) {
        found.unsent.push({ share, node, sinceMs });
        found.warnings.push(
          `Other nodes cannot use the lock until this change reaches the volume ${volume}: ${trouble}`,
        );
      } else if (earlier) found.sent.push(earlier);
      for (const { author, number } of countsOf(host, store, node)) {
        const from = before ? before.counts.get(author) ?? 0 : number;
        const spans: Change["spans"] = from < number ? [[from, number]] : [];
        if (!before || earlier && !trouble) spans.unshift([from, from]);
        if (spans.length > 0) found.changes.push({ share, node, author, spans });
      }
      try {
        const { known } = await changedPaths(
          store,
          found.changes.filter((one) => one.share === share),
          () => 0,
        );
        found.files.push(...handedFiles(store, known));
      } catch (thrown) {
        // The changes must be passed on all the same.
        host.onError(`/vol/${volume}`, thrown);
      }
    }),
  );
  return found;
}

/** A mount tells of a close only after the program has gone on, so the command's files may still be open here. */
async function makeRecords(store: VolumeStore): Promise<void> {
  if (store.unrecorded?.().files) store.events.snapshot.emit();
  await store.caughtUp();
}
