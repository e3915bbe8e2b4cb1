/**
 * Uploads the contents of a first backup while its folder is still being scanned. The heads that it writes name packs, but
 * no checkpoint and no restore point, like those of an interrupted first upload. The checkpoint after the scan uploads
 * whatever was left out here, and drops the packs that it does not need.
 */
import type { DatabaseSync } from "node:sqlite";
import { openSqlite } from "../../../../lib/sqlite.ts";
import { pause } from "../../../../lib/async/pause.ts";
import { CHUNK_MAX, chunkIds, Packs } from "../../../../state/chunks/mod.ts";
import { readingDisk } from "../../../../state/disk/mod.ts";
import { metaOf, statementsOf } from "../../../../state/store/mod.ts";
import { DATABASE, PACKS } from "../../../../state/volume/mod.ts";
import type { OpenVault } from "../../objects/mod.ts";
import { sweep } from "../../store/mod.ts";
import { readFromPack } from "../checkpoint_chunks.ts";
import type { LiveChunk } from "../live_chunks.ts";
import type { UpdateState } from "./update_state.ts";

const LOOK_MS = 100;
/** The rows are read in batches, since a query that stayed open during a slow upload would make the index's log grow. */
const ROWS_MAX = 8192;
/** A head is due when the upload has grown by half, and by at least this much. So even a short backup resumes after a crash. */
const UNSAVED_BYTES_MIN = 16 * 1024 * 1024;

/** Returns soon after the scan has ended. It leaves a vault alone that has a state, or needs a repair. */
export async function uploadEarly(state: UpdateState, vault: OpenVault): Promise<void> {
  if (!isPlainFirstUpload(state, vault)) return;
  const scan = new AbortController();
  // If the job is aborted, its next call on the vault reports that.
  state.host.scanEnds().catch(() => {}).then(() => scan.abort());
  const leftovers = await vault.audit(0);
  if (vault.objects.damage.size > 0) return;
  await sweep(state.host.store, leftovers);
  vault.objects.hasSpares = true;
  await uploadFinishedPacks(state.job.volume.folder, vault, scan.signal);
}

function isPlainFirstUpload(state: UpdateState, { head }: OpenVault): boolean {
  const isEmpty = head.checkpoint === undefined && head.archive === undefined && head.claims === undefined;
  const isSound = !state.isRebuilt && !state.passedOver && !state.hasMergedCatalog && !state.memory.damaged;
  // In an earlier format, only the later update decides whether objects may have spares.
  return isEmpty && isSound && head.format >= 4 && state.mayWrite && !state.isGuest && !state.isCache;
}

async function uploadFinishedPacks(folder: string, vault: OpenVault, scanEnded: AbortSignal): Promise<void> {
  using db = openSqlite(`${folder}/${DATABASE}`, { readOnly: true });
  db.exec("PRAGMA busy_timeout = 10000");
  const idOf = chunkIds(metaOf(db, "key") as Uint8Array);
  const scratch = new Uint8Array(CHUNK_MAX);
  const chunks = await vault.chunks();
  let savedBytes = 0;
  let isHeadDue = false;
  for await (const batch of finishedChunks(db, scanEnded)) {
    // The failure of the last pack must not wait for the next one.
    if (batch.length === 0) await vault.objects.written();
    // A pack that stayed open would keep its space after the volume has removed it.
    using packs = new Packs(readingDisk(folder), PACKS);
    for (const chunk of batch) {
      if (scanEnded.aborted) break;
      const bytes = !chunks.has(chunk.id) && readFromPack(packs, chunk, scratch, idOf);
      if (!bytes) continue;
      chunks.add(chunk.id, bytes);
      isHeadDue = true;
      await vault.flush();
      if (chunks.unsavedBytes < Math.max(UNSAVED_BYTES_MIN, savedBytes / 2)) continue;
      savedBytes += chunks.unsavedBytes;
      await vault.commit({ time: vault.head.time });
      isHeadDue = false;
    }
  }
  if (isHeadDue) await vault.commit({ time: vault.head.time });
}

/** The chunks of each pack that the volume has finished, in the order in which it wrote them. A batch is empty if none is new. */
async function* finishedChunks(db: DatabaseSync, scanEnded: AbortSignal): AsyncGenerator<LiveChunk[]> {
  const sql = statementsOf(db, SQL);
  let pack = 0;
  /** Undefined if the pack has no further chunks. */
  let offset: number | undefined;
  while (!scanEnded.aborted) {
    if (offset === undefined) {
      const next = sql.nextFinishedPack.get(pack);
      // Even without a wait, the pause lets the end of the scan arrive.
      await pause(next ? 0 : LOOK_MS, scanEnded);
      if (next === undefined) {
        yield [];
        continue;
      }
      pack = next.pack as number;
    }
    const batch = sql.chunksAfter.all(pack, offset ?? -1) as unknown as LiveChunk[];
    offset = batch[ROWS_MAX - 1]?.offset ?? undefined;
    yield batch;
  }
}

/** The volume appends only to its last pack. Chunks in the files of a thin folder have negative packs, and wait for the checkpoint. */
const SQL = {
  nextFinishedPack:
    "SELECT pack FROM chunk WHERE pack > ? AND pack < (SELECT max(pack) FROM chunk) ORDER BY pack LIMIT 1",
  chunksAfter:
    `SELECT id, pack, offset, length, sum FROM chunk WHERE pack = ? AND offset > ? ORDER BY offset LIMIT ${ROWS_MAX}`,
} as const;
