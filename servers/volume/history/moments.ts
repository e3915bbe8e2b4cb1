import { NineError, type RequestContext, type User } from "../../../9p/mod.ts";
import { isDirectory, ROOT_INO } from "../../../state/store/mod.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { filesAt, followsRenames, namesTo } from "./history.ts";
import type { Dentry } from "../tree/dentry.ts";
import type { VolumeTree } from "../tree/tree.ts";
import { inoAfter, lineageOf, namesAt, type PastName } from "./lineage.ts";
import type { VolumeStore } from "../store.ts";

/** The unlisted attribute that tells when a file, or anything below a directory, changed. */
export const MOMENTS_XATTR = "user.lux9.moments";
const MOMENTS_MAX = 300;
/** Each file of a removed folder may have gone in a record of its own. */
const REMOVED_MOMENTS_MAX = 100_000;
/** A larger directory gets the moments of the whole volume. */
const FILES_MAX = 10_000;

/** The attribute's JSON. `/snap/VOLUME/@RECORD/PATH` is the file as it was at a moment. */
export interface Moments {
  readonly volume: string;
  /** From the root of the volume; empty for the root. */
  readonly path: string;
  /** Newest first. Only files have an author and a size. */
  readonly moments: readonly Moment[];
  readonly more: boolean;
}

interface Moment {
  readonly record: number;
  readonly time: string;
  readonly by?: string;
  readonly node?: string;
  readonly size?: number;
  /** Replaces the common `path` for a moment before a rename. */
  readonly path?: string;
}

/** EACCES for all but the node's owner and the file's, as with versions. */
export async function momentsOf(
  tree: VolumeTree,
  dentry: Dentry,
  { user }: RequestContext,
): Promise<Uint8Array> {
  const { uid, isDirectory } = dentry.inode;
  if (!mayRead(user, uid)) {
    throw new NineError("EACCES", `Only ${uid} may read the history of ${dentry.path}`);
  }
  await tree.store.lag();
  const names = namesTo(dentry);
  const found = await momentsAt(tree.store, names, user, { isFolder: isDirectory, max: MOMENTS_MAX });
  const all: Moments = { volume: tree.name, path: insideOf(names), ...found };
  return new TextEncoder().encode(JSON.stringify(all));
}

/** Whether the user may read the history of a file with this owner. */
export function mayRead(user: User, owner: string): boolean {
  return user.standing === "owner" || user.name === owner;
}

/** The moments of a path, which need not exist any more. */
export async function momentsAt(
  store: VolumeStore,
  names: readonly string[],
  user: User,
  { isFolder, max }: { isFolder: boolean; max: number },
): Promise<Pick<Moments, "moments" | "more">> {
  let isCut = false;
  const lineage = followsRenames(user) ? lineageOf(store.index, names, () => isCut = true) : [];
  const records = await changingRecords(store, names, lineage, max);
  const nodes = isFolder ? undefined : store.nodeNames();
  // A file has several records for one version of its contents.
  const moments = new Map<string | number, Moment>();
  for await (const kept of keptAmong(store, records.slice(0, max))) {
    const then = namesAt(store.index, names, lineage, kept.seq);
    const ino = inoAfter(store.index, then, kept.seq);
    const row = ino === undefined ? undefined : store.index.past.node(ino, kept.seq);
    if (!row || !mayRead(user, row.uid) || !isFolder && isDirectory(row)) continue;
    const moment = momentOf(kept, names, then);
    const key = isFolder ? kept.seq : `${row.ino}.${row.version}`;
    if (!moments.has(key)) {
      moments.set(
        key,
        isFolder ? moment : { ...moment, by: row.muid, node: nodes?.get(row.author ?? ""), size: row.size },
      );
    }
  }
  return { moments: [...moments.values()], more: isCut || records.length > max };
}

/** The moments of a folder that is gone, beginning with the present. There are none if the path was no folder. */
export async function momentsOfRemoved(
  store: VolumeStore,
  names: readonly string[],
): Promise<Pick<Moments, "moments" | "more">> {
  await store.lag();
  let isCut = false;
  const lineage = lineageOf(store.index, names, () => isCut = true);
  const [last] = lineage.length === 0 ? [] : store.index.past.history(lineage[0].ino, 1);
  if (!last || !isDirectory(last.node)) return { moments: [], more: false };
  const changing = await changingRecords(store, names, lineage, REMOVED_MOMENTS_MAX);
  const removals = lineage.map(({ until }) => until).filter(Number.isFinite);
  const records = [...new Set([store.index.seq, ...removals, ...changing])].sort((a, b) => b - a);
  const moments: Moment[] = [];
  for await (const kept of keptAmong(store, records.slice(0, REMOVED_MOMENTS_MAX))) {
    moments.push(momentOf(kept, names, namesAt(store.index, names, lineage, kept.seq)));
  }
  return { moments, more: isCut || records.length > REMOVED_MOMENTS_MAX };
}

/** Returns a function that gives the path from the volume's root after a record, or undefined if nothing was there. */
export function pathFollower(
  store: VolumeStore,
  names: readonly string[],
  user: User,
): (seq: number) => string | undefined {
  const lineage = followsRenames(user) ? lineageOf(store.index, names) : [];
  return (seq) => {
    const then = namesAt(store.index, names, lineage, seq);
    return inoAfter(store.index, then, seq) === undefined ? undefined : insideOf(then);
  };
}

/** Resolves snapshots, times and `@RECORD`s for a path. A state that is not kept gives null. */
export async function momentsNamed(
  store: VolumeStore,
  names: readonly string[],
  states: readonly string[],
): Promise<(Moment | null)[]> {
  await store.lag();
  const lineage = lineageOf(store.index, names);
  const slice = new Slice();
  const moments: (Moment | null)[] = [];
  for (const state of states) {
    await slice.yieldIfDue();
    const { index } = store;
    const seq = index.past.recordNamed(state);
    const kept = seq === undefined ? undefined : index.past.keptUpTo(seq);
    moments.push(kept ? momentOf(kept, names, namesAt(index, names, lineage, kept.seq)) : null);
  }
  return moments;
}

interface KeptRecord {
  readonly seq: number;
  readonly sec: number;
}

function momentOf({ seq, sec }: KeptRecord, names: readonly string[], then: readonly string[]): Moment {
  const path = then === names ? undefined : insideOf(then);
  return { record: seq, time: new Date(sec * 1000).toISOString(), path };
}

export function insideOf(names: readonly string[]): string {
  return names.map((name) => `/${name}`).join("");
}

/** Where history was thinned, a change shows in a later record that is kept. */
async function* keptAmong(store: VolumeStore, records: readonly number[]): AsyncGenerator<KeptRecord> {
  const slice = new Slice();
  for (const [i, seq] of records.entries()) {
    await slice.yieldIfDue();
    const { past, seq: last } = store.index;
    const kept = [seq, i === 0 ? last : records[i - 1] - 1].map((one) => past.lastKept(one))
      .find((one) => one !== undefined && one.seq >= seq);
    if (kept) yield kept;
  }
}

/** The records that changed anything that ever was at or below a path, newest first. The first `max` are complete. */
async function changingRecords(
  store: VolumeStore,
  names: readonly string[],
  lineage: readonly PastName[],
  max: number,
): Promise<number[]> {
  const slice = new Slice();
  const files = new Set([...filesAt(store.index.past, names).keys(), ...lineage.map(({ ino }) => ino)]);
  const records = new Set<number>();
  // The path begins to exist when it, or a directory above it, gets its name.
  let named = 0;
  let parent = ROOT_INO;
  for (const name of names) {
    const [edge] = store.index.past.led(parent, name, 1);
    if (edge === undefined) break;
    named = Math.max(named, edge.since);
    parent = edge.ino;
  }
  records.add(named);
  for (const ino of files) {
    const { changes, seq } = store.index;
    const inside = changes.everIn(ino, FILES_MAX);
    if (files.size + inside.length > FILES_MAX) {
      return Array.from({ length: Math.min(seq, max + 1) }, (_, i) => seq - i);
    }
    for (const child of inside) files.add(child);
    for (const record of changes.recordsOf(ino, max)) records.add(record);
    await slice.yieldIfDue();
  }
  return [...records].sort((a, b) => b - a);
}
