import { createHash, randomBytes } from "node:crypto";
import type { DatabaseSync } from "node:sqlite";
import { automerge } from "../automerge/mod.ts";
import { type CopyKey, hashOf, type Record, type Seen, type SignedRecord } from "../record/mod.ts";
import { type IndexWriter, type Journal, StoredDocuments } from "../store/mod.ts";
import {
  type Author,
  AUTHOR_BYTES,
  authorBytes,
  authorOf,
  directoryOf,
  type DocId,
  type Key,
  packPuts,
  packValue,
  parseKey,
  parseNodeId,
  type Put,
  Renaming,
  unpackPuts,
  unpackValue,
  type VersionId,
} from "../tree/mod.ts";

export interface BranchOptions {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly journal: Journal;
  readonly key: CopyKey;
  /** The author that this replica writes as. */
  readonly self: Author;
}

/** The new values of a key in a document. */
export type RenamedKey = readonly [DocId, Key, readonly Uint8Array[]];

/** One author's records from some number on, which move to a new author. */
interface Branch {
  /** The number of the branch's first record. */
  readonly from: number;
  readonly previous: Uint8Array;
  /** The author's causal past before the branch. */
  readonly before: Map<Author, number>;
  /** The new author, which signs with this replica's key. */
  readonly author: Author;
  number: number;
  hash: Uint8Array;
  readonly seen: Map<Author, number>;
}

interface Row {
  readonly id: number;
  readonly signed: SignedRecord;
}

/**
 * Resolves a fork by yielding. Two replicas wrote as `author` from record `number` on. This replica's branch,
 * and every record here that depends on it, is rewritten as records of new authors with this replica's key.
 * Only ids change: the nodes, versions and slots created in those records get new ones, so that both branches
 * fit in one tree.
 *
 *     A: creates a
 *     B: creates b as the same author, in a copy of A's home
 *     Both show: a and b, after one of them has yielded
 *
 * The new ids depend on the records alone. Replicas that yield the same branch independently therefore get
 * the same files and versions, not duplicates.
 *
 * Runs in the open transaction, which must have done nothing else, and takes time in proportion to the
 * journal. Returns the new values of keys, for `DocumentManager.rename`.
 */
export function yieldBranch(options: BranchOptions, author: Author, number: number): RenamedKey[] {
  const { index, journal, self } = options;
  const { branches, rows } = branchesFrom(journal, author, number);
  const renaming = new Renaming();
  for (const { signed: { record, hash } } of rows) {
    const { author, number } = record;
    if (branches.get(author)!.from === number) {
      const isPruned = journal.oldest(author) !== 1;
      renaming.branch(author, nameOf(author, number, hash), changesBefore(journal, author, number), isPruned);
    }
    renaming.learn(author, changesOf(record));
  }
  const touched = new Set(rows.flatMap(({ signed }) => [...signed.record.changes.keys()]));
  // Documents are loaded from the old records, so read them before the records are rewritten.
  const renamed = renamedKeys(options, branches, renaming, touched);
  renameFiles(options.db, renaming);
  for (const row of rows) rewrite(options, row, branches, renaming);
  for (const [author, { from, previous, before, ...as }] of branches) {
    const { key } = journal.authors.get(author)!;
    journal.setAuthor(author, from > 1 ? { key, number: from - 1, hash: previous, seen: before } : undefined);
    journal.setAuthor(as.author, { ...as, key: options.key.publicKey });
  }
  // Statements about these records are void: their speakers meant the other branch, or will soon rename it
  // too. Keep only the time when each replica was last heard.
  options.db.exec(
    "UPDATE copy SET since = max(since, (SELECT coalesce(max(heard), 0) FROM statement WHERE key = copy.key))",
  );
  options.db.exec("DELETE FROM statement");
  const own = branches.get(self);
  if (own !== undefined) index.setMeta("incarnation", authorBytes(own.author));
  return renamed;
}

function changesOf({ changes }: Record): [DocId, readonly Put[]][] {
  return Array.from(changes, ([doc, bytes]) => [doc, unpackPuts(bytes)]);
}

function* changesBefore(
  journal: Journal,
  author: Author,
  number: number,
): Generator<ReturnType<typeof changesOf>> {
  for (const { record } of journal.all()) {
    if (record.author === author && record.number < number) yield changesOf(record);
  }
}

/** The records from `number` on, and all records that depend on them, in journal order. */
function branchesFrom(
  journal: Journal,
  author: Author,
  number: number,
): { branches: Map<Author, Branch>; rows: Row[] } {
  const branches = new Map<Author, Branch>();
  const rows: Row[] = [];
  const numbers = new Map(Array.from(journal.authors.entries(), ([each, state]) => {
    const oldest = journal.oldest(each);
    return [each, oldest === undefined ? state.number : oldest - 1] as const;
  }));
  const isIn = (each: Author, upTo: number) => upTo >= (branches.get(each)?.from ?? Infinity);
  for (const { id, ...signed } of journal.all()) {
    const { record } = signed;
    const isFirst = record.author === author && record.number === number;
    if (
      isFirst || isIn(record.author, record.number) ||
      record.seen.some((each) => isIn(each.author, each.number))
    ) {
      if (!branches.has(record.author)) branches.set(record.author, branchAt(record, numbers));
      rows.push({ id, signed });
    }
    numbers.set(record.author, record.number);
  }
  for (const [each, branch] of branches) {
    noteBefore(journal, each, branch, rows, numbersBefore(branches, branch.before));
  }
  return { branches, rows };
}

function branchAt({ number, previous }: Record, numbers: ReadonlyMap<Author, number>): Branch {
  return {
    from: number,
    previous,
    before: new Map(numbers),
    seen: new Map(),
    author: authorOf(new Uint8Array(randomBytes(AUTHOR_BYTES))),
    number: 0,
    hash: new Uint8Array(32),
  };
}

/** Caps a version vector so that it includes no record of any branch. */
function numbersBefore(
  branches: ReadonlyMap<Author, Branch>,
  numbers: ReadonlyMap<Author, number>,
): Map<Author, number> {
  return new Map(
    Array.from(
      numbers,
      ([author, number]) => [author, Math.min(number, (branches.get(author)?.from ?? Infinity) - 1)],
    ),
  );
}

/**
 * Reconstructs an author's causal past before its branch. For another author that the branch never lists,
 * that is the current value. Otherwise it is what this replica had when the branch began, but below the
 * branch's first dependency.
 */
function noteBefore(
  journal: Journal,
  author: Author,
  { before }: Branch,
  rows: readonly Row[],
  here: ReadonlyMap<Author, number>,
): void {
  const firstNews = new Map<Author, number>();
  for (const { signed: { record } } of rows) {
    if (record.author !== author) continue;
    for (const { author: other, number } of record.seen) {
      if (!firstNews.has(other)) firstNews.set(other, number);
    }
  }
  const all = journal.authors.get(author)!.seen;
  before.clear();
  for (const [other, number] of all) {
    const news = firstNews.get(other);
    const seen = news === undefined ? number : Math.min(news - 1, here.get(other) ?? 0);
    if (seen > 0) before.set(other, seen);
  }
}

/** The author in the new ids of a branch. Every replica derives the same one. */
function nameOf(author: Author, number: number, hash: Uint8Array): Author {
  const digest = createHash("sha256").update(`lux9 branch 1:${author}:${number}:`).update(hash).digest();
  return authorOf(new Uint8Array(digest.subarray(0, AUTHOR_BYTES)));
}

function rewrite(
  { journal, key }: BranchOptions,
  { id, signed: { record } }: Row,
  branches: ReadonlyMap<Author, Branch>,
  renaming: Renaming,
): void {
  const branch = branches.get(record.author)!;
  const { from, before, author, number, hash: previous, seen } = branch;
  const isFirst = number === 0;
  const told = [...record.seen];
  if (isFirst) {
    told.push(...Array.from(before, ([author, number]) => ({ author, number })));
    if (from > 1) told.push({ author: record.author, number: from - 1 });
  }
  const news = newsIn(told, branches, seen);
  for (const each of news) seen.set(each.author, each.number);
  const next: Record = {
    author,
    number: number + 1,
    previous,
    time: record.time,
    vouches: record.vouches,
    seen: news,
    ...isFirst ? { key: key.publicKey } : {},
    changes: new Map(Array.from(record.changes, ([doc, bytes]) => {
      const puts = unpackPuts(bytes).map(({ key, payload }) => ({
        key: renaming.key(key),
        payload: payload && renaming.payload(doc, key, payload),
      }));
      return [renaming.doc(doc), packPuts(puts)];
    })),
  };
  const hash = hashOf(next);
  journal.replace(id, { record: next, hash, signature: key.sign(hash) });
  Object.assign(branch, { number: number + 1, hash });
}

/** Translates dependencies to the new authors, one for each author, without those already in `before`. */
function newsIn(
  told: readonly Seen[],
  branches: ReadonlyMap<Author, Branch>,
  before: ReadonlyMap<Author, number>,
): Seen[] {
  const news = new Map<Author, number>();
  const note = (author: Author, number: number) => {
    if (number > Math.max(before.get(author) ?? 0, news.get(author) ?? 0)) news.set(author, number);
  };
  for (const { author, number } of told) {
    const branch = branches.get(author);
    note(author, Math.min(number, (branch?.from ?? Infinity) - 1));
    if (branch !== undefined && number >= branch.from) note(branch.author, number - branch.from + 1);
  }
  return Array.from(news, ([author, number]) => ({ author, number }));
}

/**
 * The keys that these records affect, with their new ids and dots. Saves each affected document, since the
 * records that it is loaded from are about to change.
 */
function renamedKeys(
  { db, journal }: BranchOptions,
  branches: ReadonlyMap<Author, Branch>,
  renaming: Renaming,
  touched: ReadonlySet<DocId>,
): RenamedKey[] {
  const documents = new StoredDocuments(db, automerge);
  const rename = db.prepare("UPDATE untrimmed SET doc = ? WHERE doc = ?");
  const renamed: RenamedKey[] = [];
  for (const id of touched) {
    const old = documents.get(id);
    if (old === undefined) continue;
    const doc = renaming.doc(id);
    if (doc !== id) rename.run(doc, id);
    for (const key of old.keys()) {
      const node = parseKey(key)?.node ?? directoryOf(id);
      const nextKey = renaming.key(key);
      const nextNode = parseKey(nextKey)?.node ?? directoryOf(doc);
      let isOther = doc !== id || nextKey !== key;
      const values = old.get(key).map((value) => {
        const { dot, payload } = unpackValue(value, node);
        const branch = branches.get(dot.author);
        const isIn = branch !== undefined && dot.number >= branch.from;
        const next = isIn ? { author: branch.author, number: dot.number - branch.from + 1 } : dot;
        isOther ||= isIn;
        return packValue(renaming.payload(id, key, payload), nextNode, next);
      });
      if (!isOther) continue;
      if (doc !== id || nextKey !== key) renamed.push([id, key, []]);
      renamed.push([doc, nextKey, values]);
    }
    documents.settle(id, journal.lastId);
  }
  documents.free();
  return renamed;
}

/** Renames the file ids in the index, which contain the tree's node and version ids. */
function renameFiles(db: DatabaseSync, renaming: Renaming): void {
  const update = db.prepare("UPDATE node SET id = ? WHERE ino = ?");
  for (const { ino, id } of db.prepare("SELECT ino, id FROM node").all() as { ino: number; id: string }[]) {
    const [whole, left] = id.split("!");
    const [first, version] = whole.split("~");
    const node = parseNodeId(first);
    if (node === undefined) continue;
    const renamed = renaming.node(node) +
      (version === undefined ? "" : `~${renaming.version(version as VersionId)}`) +
      (left === undefined ? "" : `!${left}`);
    if (renamed !== id) update.run(renamed, ino);
  }
}
