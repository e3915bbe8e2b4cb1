import type { DatabaseSync } from "node:sqlite";
import { copyLive, decodeDescriptor, orphanPacks, unusedRanges } from "../chunks/mod.ts";
import {
  type ChunkRowsWriter,
  fileContents,
  KEPT,
  metaOf,
  packKept,
  recordsByAge,
  rowsOf,
  transaction,
  unpackKept,
  unpackNode,
} from "../store/mod.ts";
import type { ContentWriter, FetchedChunks } from "../contents/mod.ts";
import { dropAbandonedParts } from "./abandoned_parts.ts";
import { ChunkList } from "./chunk_list.ts";
import { diskUsage } from "./disk_usage.ts";
import { keptForCopies } from "./file_rows.ts";
import { dropFromHistory, excessOf, noteShortened } from "./history_bound.ts";
import { SPARED_DAYS } from "./limit_rules.ts";
import { LiveIds } from "./live_ids.ts";
import { deletedFiles } from "./deleted_files.ts";
import { Purge } from "./purge.ts";
import { snapshotGaps } from "./snapshot_gaps.ts";
import type { Protection, Question, Reports, Retention } from "../volume/mod.ts";
import { isThin, THIN_SPARED_BYTES } from "../store/thin_rows.ts";

const DAY_SEC = 24 * 3600;
/** A pack is rewritten if less than this fraction of it is live. */
const LIVE_MIN = 0.5;

/** After an eviction, a pack is left alone if this fraction of its blocks is in use. */
const USED_MIN = 15 / 16;
/** Other packs get holes, of whole blocks and of this size at least. */
const BLOCK_BYTES = 4096;
const HOLE_BYTES_MIN = 16_384;
/** Deleting a row may put three pages into SQLite's log, in each of the two steps of a round. */
const ROW_BYTES = 2 * 3 * 4096;
const ROWS_MIN = 32;
/** A key of `meta`. It is set by a purge, and cleared once no pack has unused bytes. */
const IS_ERASING = "isErasing";

/**
 * Deletes the rows of up to `rowsMax` dead chunks in thin folders, and the files that were kept only for those.
 * `isErased` is false if such a file had to stay.
 */
export type ExternalSweep = (
  isLive: (id: Uint8Array) => boolean,
  rowsMax: number,
  isErasing: boolean,
) => { isMore: boolean; isErased: boolean };

/**
 * The garbage collector: it thins out old history, then frees unreferenced chunks. It runs between
 * transactions.
 */
export class Collector {
  readonly #db: DatabaseSync;
  readonly #chunks: ChunkRowsWriter;
  readonly #contents: ContentWriter;
  readonly #fetched: FetchedChunks;
  /** How many rows each step of a round may change. */
  #rowsMax = Infinity;
  #isMore = false;
  #isExternalErased = true;
  readonly #sweepExternal: ExternalSweep | undefined;

  constructor(
    db: DatabaseSync,
    chunks: ChunkRowsWriter,
    contents: ContentWriter,
    fetched: FetchedChunks,
    sweepExternal?: ExternalSweep,
  ) {
    this.#sweepExternal = sweepExternal;
    this.#fetched = fetched;
    this.#db = db;
    this.#chunks = chunks;
    this.#contents = contents;
  }

  /**
   * Begins a round of collection on a disk with `available` free bytes. Deleting rows needs room in SQLite's
   * WAL. So on a full disk a round deletes only some rows, largest contents first, which frees room for the
   * next round.
   */
  beginRound(available = Infinity): void {
    const { bytes } = this.#db.prepare(
      "SELECT page_count * page_size AS bytes FROM pragma_page_count, pragma_page_size",
    ).get() as { bytes: number };
    this.#rowsMax = available > 2 * bytes ? Infinity : Math.max(ROWS_MIN, Math.floor(available / ROW_BYTES));
    this.#isMore = false;
  }

  /** Whether the round left rows for another. */
  get isMore(): boolean {
    return this.#isMore;
  }

  /**
   * Thins out history by its periods, and then fits it into its size limit. Returns the number of deleted rows.
   * `nowSec` is in seconds since 1970, from a clock that may be wrong.
   */
  thin(retention: Retention, nowSec: number, protection: Protection = {}): number {
    const db = this.#db;
    const lastOlderThan = recordsByAge(db, nowSec);
    const { everything, hourly, daily, bytesMax } = retention;
    const ends = [everything, hourly, daily].map((days) => lastOlderThan(days));
    const pinned = protection.keptVersions?.map(({ seq }) => seq) ?? [];
    const expired = this.#thinOut(ends, pinned);
    if (this.#isMore) return expired;
    // Time passes for a volume only while it is used, and a change that waits for room must not wait for that.
    const youngAfter = protection.isRoomNeeded
      ? this.#lastRecordUpTo(nowSec - SPARED_DAYS * DAY_SEC)
      : lastOlderThan(SPARED_DAYS);
    const excess = bytesMax === undefined
      ? undefined
      : excessOf(db, this.#contents, bytesMax, protection, youngAfter);
    this.#noteSpared(excess?.sparedBytes ?? 0);
    if (excess === undefined) return expired;
    const dropped = excess.dropped.toSorted((a, b) => b.size - a.size).slice(0, this.#rowsMax);
    if (dropped.length > 0) {
      transaction(db, () => {
        // The default limit of a thin volume drops a young version only if a vault has it.
        if (!protection.backedUp) {
          noteShortened(
            db,
            dropped.filter(({ until }) => until > youngAfter),
            nowSec,
          );
        }
        dropFromHistory(db, dropped);
        this.#countThinning();
      });
    }
    this.#isMore = dropped.length < excess.dropped.length;
    const endsAboveFloor = ends.map((end) => Math.max(end, excess.floor));
    return expired + dropped.length + (this.#isMore ? 0 : this.#thinOut(endsAboveFloor, pinned));
  }

  /** The last record up to which all are dated no later than `sec`. */
  #lastRecordUpTo(sec: number): number {
    return this.#db.prepare(
      "SELECT coalesce((SELECT min(seq) - 1 FROM moment WHERE time > ?), (SELECT max(seq) FROM moment), 0) AS seq",
    ).get(sec)!.seq as number;
  }

  #noteSpared(bytes: number): void {
    if (bytes === Number(metaOf(this.#db, THIN_SPARED_BYTES) ?? 0)) return;
    transaction(this.#db, () => {
      this.#db.prepare("REPLACE INTO meta(key, value) VALUES(?, ?)").run(THIN_SPARED_BYTES, bytes);
    });
  }

  /**
   * Deletes the past rows that belong to no snapshot, to no `pinned` record, and to no record that the retention
   * rule keeps. Returns their number. The three periods of the rule end at the given records.
   *
   * Only a record whose tree is still complete can be kept, and the last record of an hour may already have
   * been thinned out by an earlier run. So the rule chooses among the records that were kept before or never
   * thinned, and its choice is stored.
   */
  #thinOut([horizon, endOfHours, endOfDays]: readonly number[], pinned: readonly number[]): number {
    return transaction(this.#db, () => {
      this.#db.exec(
        "CREATE TEMP TABLE kept(seq INTEGER PRIMARY KEY); CREATE TEMP TABLE whole(seq INTEGER PRIMARY KEY)",
      );
      const before = unpackKept(metaOf(this.#db, KEPT) as Uint8Array | undefined);
      const addWhole = this.#db.prepare("INSERT INTO whole VALUES(?)");
      for (const seq of before.points) addWhole.run(seq);
      this.#db.exec(
        "INSERT OR IGNORE INTO whole SELECT seq FROM snapshot; INSERT INTO kept SELECT DISTINCT seq FROM snapshot",
      );
      const keep = this.#db.prepare(
        "INSERT OR IGNORE INTO kept SELECT max(seq) FROM moment WHERE seq > ? AND seq <= ? " +
          "AND (seq >= ? OR seq IN (SELECT seq FROM whole)) GROUP BY CAST(time / ? AS INTEGER)",
      );
      keep.run(endOfHours, horizon, before.from, 3600);
      keep.run(endOfDays, endOfHours, before.from, DAY_SEC);
      const pin = this.#db.prepare("INSERT OR IGNORE INTO kept VALUES(?)");
      for (const seq of pinned) if (seq >= before.from || before.points.includes(seq)) pin.run(seq);
      // If retention was lengthened, keep every record from the horizon on that survived earlier thinning.
      this.#db.prepare("INSERT OR IGNORE INTO kept SELECT seq FROM whole WHERE seq >= ?").run(horizon);
      let gone = 0;
      for (const table of ["node_past", "edge_past", "xattr_past"]) {
        gone += this.#removeUnkept(table, horizon, this.#rowsMax - gone);
      }
      const from = Math.max(before.from, horizon);
      const points = this.#db.prepare("SELECT seq FROM kept WHERE seq < ? ORDER BY seq").all(from);
      this.#db.prepare("INSERT OR REPLACE INTO meta(key, value) VALUES(?, ?)").run(
        KEPT,
        packKept({ from, points: (points as { seq: number }[]).map(({ seq }) => seq) }),
      );
      if (!this.#isMore) this.#forgetMoments(from);
      if (gone > 0) this.#countThinning();
      this.#db.exec("DROP TABLE kept; DROP TABLE whole");
      return gone;
    });
  }

  /** Deletes up to `max` rows that ended by `horizon` and are in no kept record. Returns their number. */
  #removeUnkept(table: string, horizon: number, max: number): number {
    const unkept = `FROM ${table} WHERE until <= ? AND NOT EXISTS ` +
      "(SELECT 1 FROM kept WHERE kept.seq >= since AND kept.seq < until)";
    const count = () => this.#db.prepare(`SELECT count(*) AS count ${unkept}`).get(horizon)!.count as number;
    if (max === Infinity || count() <= max) {
      return Number(this.#db.prepare(`DELETE ${unkept}`).run(horizon).changes);
    }
    const hasSize = table === "node_past";
    const rows = this.#db.prepare(`SELECT rowid, ino${hasSize ? ", data" : ""} ${unkept}`).iterate(horizon);
    const sized = Array.from(rows as Iterable<{ rowid: number; ino: number; data: Uint8Array }>, (row) => ({
      rowid: row.rowid,
      size: hasSize ? unpackNode(row.ino, row.data).size : 0,
    }));
    const remove = this.#db.prepare(`DELETE FROM ${table} WHERE rowid = ?`);
    for (const { rowid } of sized.sort((a, b) => b.size - a.size).slice(0, max)) remove.run(rowid);
    this.#isMore = true;
    return max;
  }

  /**
   * Deletes the times of records before `from` that are not kept and that no file's history shows. The last
   * of each hour stays, because the next thinning finds its horizon by them.
   */
  #forgetMoments(from: number): void {
    this.#db.exec("CREATE TEMP TABLE told(seq INTEGER PRIMARY KEY)");
    for (const table of ["node", "node_past"]) {
      this.#db.prepare(`INSERT OR IGNORE INTO told SELECT since FROM ${table} WHERE since < ?`).run(from);
    }
    this.#db.prepare("INSERT OR IGNORE INTO told SELECT max(seq) FROM moment GROUP BY time / 3600").run();
    this.#db.prepare(
      "DELETE FROM moment WHERE seq < ? AND seq NOT IN (SELECT seq FROM told) AND seq NOT IN (SELECT seq FROM kept)",
    ).run(from);
    this.#db.exec("DROP TABLE told");
  }

  report({ about, path }: Question): Reports[keyof Reports] {
    if (about === "snapshots") return snapshotGaps(this.#db, this.#contents.reader);
    if (about === "deleted") return deletedFiles(this.#db, this.#contents);
    return about === "usage"
      ? diskUsage(this.#db, this.#contents, path)
      : new Purge(this.#db, this.#contents, path).report();
  }

  /**
   * Call when another replica has changed a file. If that revived a purged file, its contents are fetched
   * again.
   */
  noteShown(contentOf: () => Uint8Array | null | undefined): void {
    this.#chunks.absent.unpurge(() => {
      const content = contentOf();
      return content ? decodeDescriptor(content).id : undefined;
    });
  }

  dropParts(): void {
    this.#fetched.flush();
    transaction(this.#db, () => {
      this.#isMore = !dropAbandonedParts(this.#db, this.#contents, this.#chunks, this.#rowsMax);
    });
  }

  /** Deletes a path from history. The next `move` and `free` erase every byte that no chunk uses. */
  purge(path: readonly string[]): void {
    this.#fetched.flush();
    const purge = new Purge(this.#db, this.#contents, path);
    transaction(this.#db, () => {
      this.#isMore = !purge.apply(this.#chunks, this.#rowsMax);
      this.#db.prepare("INSERT OR REPLACE INTO meta(key, value) VALUES(?, 1)").run(IS_ERASING);
      this.#countThinning();
    });
  }

  /** Tells a vault that it may have contents to free. */
  #countThinning(): void {
    this.#db.exec(
      "INSERT INTO meta(key, value) VALUES('thinned', 1) ON CONFLICT(key) DO UPDATE SET value = value + 1",
    );
  }

  /**
   * Deletes dead chunks from the index, and copies the live chunks out of mostly dead packs. Returns the
   * changed packs. Pass them to `free` once no reader uses them and the database is durable.
   */
  move(onDamage: (reason: string) => void): number[] {
    const { store: { packs }, room } = this.#contents;
    this.#fetched.flush();
    const live = this.#live();
    const isLive = (id: Uint8Array) => live.has(id);
    if (this.#chunks.hasAbsent) transaction(this.#db, () => this.#chunks.absent.keepOnly(isLive));
    const isErasing = this.#isErasing();
    const external = this.#sweepExternal?.(isLive, this.#rowsMax, isErasing);
    this.#isMore ||= external?.isMore ?? false;
    this.#isExternalErased = external?.isErased ?? true;
    const changed: number[] = [];
    let rowsLeft = this.#rowsMax;
    for (const pack of packs.list()) {
      const bytes = packs.bytes(pack);
      const dead = new ChunkList();
      let used = 0;
      let rows = 0;
      for (const chunk of this.#chunks.inPack(pack)) {
        rows++;
        if (isLive(chunk.id)) used += chunk.length;
        else dead.add(chunk);
      }
      if (used >= bytes && (bytes > 0 || pack === packs.current)) continue;
      const isCopied = (used < bytes * LIVE_MIN || isErasing && !packs.canPunch(pack)) && rows <= rowsLeft &&
        (used === 0 || room.takeSpare(used));
      if (isCopied) this.#move(pack, isLive, onDamage);
      else this.#removeDead(dead, rowsLeft);
      rowsLeft = Math.max(0, rowsLeft - (isCopied ? rows : dead.count));
      changed.push(pack);
    }
    for (const pack of changed) this.#contents.reader.forgetPack(pack);
    return changed;
  }

  /** Like `move` without the mark phase: it takes the packs from which chunks were evicted. */
  compact(onDamage: (reason: string) => void): number[] {
    const { store: { packs }, room, reader } = this.#contents;
    this.#fetched.flush();
    this.#isMore = false;
    const rows = rowsOf<{ pack: number; bytes: number }>(
      this.#db,
      // Most chunks of a thin volume are in no pack.
      `SELECT pack, sum(length) AS bytes FROM chunk ${
        isThin(this.#db) ? "WHERE pack > 0" : "NOT INDEXED"
      } GROUP BY pack`,
    );
    const used = new Map(Array.from(rows, ({ pack, bytes }) => [pack, bytes]));
    const changed = packs.list().filter((pack) => (used.get(pack) ?? 0) < packs.allocated(pack) * USED_MIN);
    for (const pack of changed) {
      const bytes = used.get(pack) ?? 0;
      // A copy would make chunks look recently used, so it is only for remains.
      const isCopied = bytes < packs.bytes(pack) * (1 - USED_MIN) || !packs.canPunch(pack);
      if (isCopied && (bytes === 0 || room.takeSpare(bytes))) this.#move(pack, () => true, onDamage);
      reader.forgetPack(pack);
    }
    return changed;
  }

  /**
   * Removes the given packs if they are empty, and punches holes in the others. Every live chunk must have a
   * durable row, and no reader may still use a dead one. Returns false if some space could not be freed yet.
   */
  free(changed: readonly number[]): boolean {
    const { packs } = this.#contents.store;
    const orphans = orphanPacks(packs, this.#chunks);
    const isErasing = this.#isErasing();
    let isFreed = !this.#isMore && (!isErasing || this.#isExternalErased);
    for (const pack of changed) {
      if (orphans.includes(pack)) {
        packs.remove(pack);
        continue;
      }
      const unused = unusedRanges(packs, this.#chunks, pack);
      const holes = isErasing ? unused : unused.flatMap(wholeBlocks);
      const isPunched = holes.length === 0 || packs.canPunch(pack) && packs.punch(pack, holes);
      if (isErasing && !isPunched) isFreed = false;
    }
    if (isErasing && isFreed) this.#db.prepare("DELETE FROM meta WHERE key = ?").run(IS_ERASING);
    return isFreed;
  }

  #isErasing(): boolean {
    return this.#db.prepare("SELECT 1 FROM meta WHERE key = ?").get(IS_ERASING) !== undefined;
  }

  /** Deletes in order of offset, so that adjacent chunks make one hole. */
  #removeDead(dead: ChunkList, max: number): void {
    this.#isMore ||= dead.count > max;
    if (dead.count === 0 || max === 0) return;
    transaction(this.#db, () => dead.byOffset().take(max).forEach(({ id }) => this.#chunks.remove(id)));
  }

  #move(pack: number, isLive: (id: Uint8Array) => boolean, onDamage: (reason: string) => void): void {
    const { store } = this.#contents;
    // The current pack cannot be removed, so begin a new one.
    if (pack === store.packs.current) store.packs.roll();
    const mark = store.packs.mark();
    try {
      const { moved, dead, damaged } = copyLive(store, this.#chunks, pack, isLive);
      store.packs.syncBlocking();
      transaction(this.#db, () => {
        for (const { id, ...location } of moved) this.#chunks.add(id, location);
        // The live chunks are in another pack by now.
        if (damaged.length === 0) this.#chunks.removeIn(pack);
        else for (const { id } of [...dead]) this.#chunks.remove(id);
      });
      for (const { reason } of damaged) onDamage(reason);
    } catch (thrown) {
      // No row refers to the copies, and the disk may be full.
      store.packs.backTo(mark);
      throw thrown;
    }
  }

  /** The mark phase: the ids of all chunks that are still needed. */
  #live(): LiveIds {
    const live = new LiveIds();
    for (const content of fileContents(this.#db)) {
      const descriptor = decodeDescriptor(content);
      if (descriptor.id !== undefined && descriptor.depth === 0) live.add(descriptor.id);
      else for (const id of this.#contents.reader.ids(descriptor)) live.add(id);
    }
    for (const { content } of keptForCopies(this.#db, this.#contents.reader)) {
      for (const id of this.#contents.reader.ids(decodeDescriptor(content))) live.add(id);
    }
    for (const id of this.#fetched.spared()) live.add(id);
    return live;
  }
}

/** The part of a range that is worth a hole. Punching a part of a block writes that block, again at every collection. */
function wholeBlocks(
  { offset, length }: { offset: number; length: number },
): { offset: number; length: number }[] {
  const start = Math.ceil(offset / BLOCK_BYTES) * BLOCK_BYTES;
  const end = Math.floor((offset + length) / BLOCK_BYTES) * BLOCK_BYTES;
  return end - start >= HOLE_BYTES_MIN ? [{ offset: start, length: end - start }] : [];
}
