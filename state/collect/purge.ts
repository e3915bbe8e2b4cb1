import { Buffer } from "node:buffer";
import type { DatabaseSync } from "node:sqlite";
import type { ContentWriter } from "../contents/mod.ts";
import { type ChunkRowsWriter, isDirectory, type NodeRow, nodesIn } from "../store/mod.ts";
import type { PurgeReport } from "../volume/mod.ts";
import { ContentTally } from "./content_tally.ts";
import { IN_SNAPSHOT, keptForCopies, type PastRow, pastRows } from "./file_rows.ts";
import {
  type FileInHistory,
  filesInHistory,
  type NameInHistory,
  namesInHistory,
  nodesBelow,
} from "./names_in_history.ts";
import { notePurge } from "../store/noted_purges.ts";

/**
 * Deletes from history the versions of all files that are or were at or below a path. Current files and
 * snapshots stay intact. Garbage collection then erases the chunks that nothing else uses.
 */
export class Purge {
  readonly #db: DatabaseSync;
  readonly #contents: ContentWriter;
  readonly #names: readonly NameInHistory[];
  readonly #files: ReadonlyMap<number, FileInHistory>;
  /** The current rows of those files. */
  readonly #current = new Map<number, NodeRow>();
  readonly #purged: PastRow[] = [];
  /** The contents of removed files without history, such as one that arrived together with its removal. */
  readonly #withoutHistory = new Map<string, Uint8Array>();
  /** The contents that stay, not counting those kept only for other replicas. */
  readonly #staying: ContentTally;

  constructor(db: DatabaseSync, contents: ContentWriter, readonly path: readonly string[]) {
    this.#db = db;
    this.#contents = contents;
    this.#names = [...namesInHistory(db, path)];
    this.#files = filesInHistory(db, this.#names);
    this.#staying = new ContentTally(contents);
    for (const node of nodesIn(db)) {
      this.#staying.add(node.content);
      if (this.#files.has(node.ino) && !isDirectory(node)) this.#current.set(node.ino, node);
    }
    for (const { node } of pastRows(db, "snapshots")) this.#staying.add(node.content);
    for (const row of pastRows(db, "history")) {
      if (this.#isPurged(row)) this.#purged.push(row);
      else this.#staying.add(row.node.content);
    }
    const purged = contentsOf(this.#purged);
    let below: Set<string> | undefined;
    for (const { content, node, isRemoved } of keptForCopies(db, contents.reader)) {
      if (!isRemoved || purged.has(keyOf(content)) || !(below ??= nodesBelow(db, path)).has(node)) continue;
      if (new ContentTally(contents, this.#staying).add(content) > 0) {
        this.#withoutHistory.set(keyOf(content), content);
      }
    }
  }

  /** A dry run. Call it once, instead of `apply`. */
  report(): PurgeReport {
    const versions = this.#purged.map(({ node }) => node).filter(({ size }) => size > 0);
    const bytesBeside = (tally: ContentTally) =>
      [...versions.map(({ content }) => content), ...this.#withoutHistory.values()].reduce(
        (sum, content) => sum + tally.add(content),
        0,
      );
    const all = bytesBeside(new ContentTally(this.#contents));
    const merged = new ContentTally(this.#contents);
    let mergeBytes = 0;
    const purged = contentsOf(this.#purged).union(this.#withoutHistory);
    for (const { content, isRemoved } of keptForCopies(this.#db, this.#contents.reader)) {
      if (isRemoved && purged.has(keyOf(content))) continue;
      if (this.#staying.add(content) > 0 && purged.has(keyOf(content))) mergeBytes += merged.add(content);
    }
    const absentBefore = this.#staying.absentBytes;
    const bytes = bytesBeside(this.#staying);
    const absentBytes = this.#staying.absentBytes - absentBefore;
    const current = [...this.#current.values()];
    const snapshots = this.#db.prepare("SELECT name, seq FROM snapshot ORDER BY seq, name").all();
    return {
      isKnown: this.#names.length + this.#withoutHistory.size > 0,
      versions: new Set(versions.map(({ ino, version }) => `${ino}.${version}`)).size +
        this.#withoutHistory.size,
      bytes,
      mergeBytes,
      sharedBytes: Math.max(0, all - bytes - mergeBytes),
      ...absentBytes > 0 && { absentBytes },
      currentFiles: current.filter(({ ino }) => this.#files.get(ino)!.isThere).length,
      openFiles: current.filter(({ nlink }) => nlink === 0).length,
      snapshots: (snapshots as { name: string; seq: number }[])
        .filter(({ seq }) => this.#names.some(({ since, until }) => since <= seq && seq < until)).map((
          { name },
        ) => name),
    };
  }

  /**
   * Deletes up to about `rowsMax` rows in the open transaction, and returns whether it finished. The largest
   * versions are deleted first. Names are deleted last and bottom-up, because the next call finds the
   * remaining rows by them.
   */
  apply(chunks: ChunkRowsWriter, rowsMax: number): boolean {
    const db = this.#db;
    const versions = this.#purged.sort((a, b) => b.node.size - a.node.size).slice(0, rowsMax);
    const removeNode = db.prepare("DELETE FROM node_past WHERE rowid = ?");
    for (const { rowid } of versions) removeNode.run(rowid);
    const erased = versions.flatMap(({ node: { content } }) =>
      content && !this.#staying.has(content) ? [content] : []
    );
    // A mistyped path must not reach the vaults, which keep more history than this node.
    if (this.#names.length + this.#withoutHistory.size > 0) {
      notePurge(db, this.path, this.#current.keys().some((ino) => this.#files.get(ino)!.isThere), erased);
    }
    this.#markRemovedPurged(chunks, versions);
    let rows = versions.length;
    const removeXattrs = db.prepare(
      `DELETE FROM xattr_past WHERE ino = ? AND since < ? AND NOT ${IN_SNAPSHOT}`,
    );
    for (const [ino, { until }] of this.#files) {
      if (rows >= rowsMax) return false;
      rows += Number(removeXattrs.run(ino, until).changes);
    }
    const removeName = db.prepare(`DELETE FROM edge_past WHERE rowid = ? AND NOT ${IN_SNAPSHOT}`);
    for (const { pastRowid } of this.#names.toReversed()) {
      if (rows >= rowsMax) return false;
      if (pastRowid !== undefined) rows += Number(removeName.run(pastRowid).changes);
    }
    return true;
  }

  /**
   * A removed file's contents are normally kept until all replicas have seen the removal, since one may have
   * renamed the file concurrently. That replica has the contents too, so a purge does not wait, and marks
   * them absent here.
   */
  #markRemovedPurged(chunks: ChunkRowsWriter, deleted: readonly PastRow[]): void {
    const purged = contentsOf(this.#purged).union(this.#withoutHistory);
    const now = contentsOf(deleted).union(this.#withoutHistory);
    const givenUp: Uint8Array[] = [];
    for (const { content, isRemoved } of keptForCopies(this.#db, this.#contents.reader)) {
      if (!isRemoved || !purged.has(keyOf(content))) this.#staying.add(content);
      else if (now.has(keyOf(content))) givenUp.push(content);
    }
    this.#staying.purgeOthers(givenUp, chunks);
  }

  /**
   * Directories are kept, so that the history of other files stays reachable. So are rows with a file's
   * current contents.
   */
  #isPurged({ node, since }: PastRow): boolean {
    if (isDirectory(node) || since >= (this.#files.get(node.ino)?.until ?? 0)) return false;
    const current = this.#current.get(node.ino);
    return !this.#files.get(node.ino)!.isThere || keyOf(current?.content) !== keyOf(node.content);
  }
}

function contentsOf(rows: readonly PastRow[]): Set<string> {
  return new Set(rows.map(({ node }) => keyOf(node.content)));
}

function keyOf(content: Uint8Array | null | undefined): string {
  return content ? Buffer.from(content).toString("latin1") : "";
}
