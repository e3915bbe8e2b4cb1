import { type Call, NineError } from "../../../9p/mod.ts";
import { type NodeRow, type PastReader, ROOT_INO } from "../../../state/store/mod.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { filesAt, namesTo } from "./history.ts";
import type { Place } from "../tree/place.ts";
import type { Tree } from "../tree/tree.ts";

/** The unlisted attribute that tells when a file, or anything below a directory, changed. */
export const MOMENTS_XATTR = "user.lux9.moments";
const MOMENTS_MAX = 300;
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
  readonly size?: number;
}

/** EACCES for all but the node's owner and the file's, as with versions. */
export async function momentsOf(tree: Tree, place: Place, { user }: Call): Promise<Uint8Array> {
  const { uid, isDirectory } = place.inode;
  const mayRead = (owner: string) => user.standing === "owner" || user.name === owner;
  if (!mayRead(uid)) throw new NineError("EACCES", `Only ${uid} may read the history of ${place.path}`);
  await tree.store.lag();
  const names = namesTo(place);
  const slice = new Slice();
  const records = await changingRecords(tree, names, slice);
  // A file has several records for one version of its contents.
  const moments = new Map<string | number, Moment>();
  for (const [i, seq] of records.slice(0, MOMENTS_MAX).entries()) {
    await slice.breathe();
    const { past, seq: last } = tree.store.index;
    // Where history was thinned, a change shows in a later record that is kept.
    const kept = [seq, i === 0 ? last : records[i - 1] - 1].map((one) => past.keptUpTo(one))
      .find((one) => one !== undefined && one.seq >= seq);
    const row = kept && rowAt(past, names, kept.seq);
    if (!row || !mayRead(row.uid)) continue;
    const moment = { record: kept.seq, time: new Date(kept.sec * 1000).toISOString() };
    const key = isDirectory ? kept.seq : `${row.ino}.${row.version}`;
    if (!moments.has(key)) {
      moments.set(key, isDirectory ? moment : { ...moment, by: row.muid, size: row.size });
    }
  }
  const all: Moments = {
    volume: tree.name,
    path: names.map((name) => `/${name}`).join(""),
    moments: [...moments.values()],
    more: records.length > MOMENTS_MAX,
  };
  return new TextEncoder().encode(JSON.stringify(all));
}

/** The records that changed anything that ever was at or below a path, newest first. */
async function changingRecords({ store }: Tree, names: readonly string[], slice: Slice): Promise<number[]> {
  const files = new Set(filesAt(store.index.past, names).keys());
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
      return Array.from({ length: Math.min(seq, MOMENTS_MAX + 1) }, (_, i) => seq - i);
    }
    for (const child of inside) files.add(child);
    for (const record of changes.recordsOf(ino, MOMENTS_MAX)) records.add(record);
    await slice.breathe();
  }
  return [...records].sort((a, b) => b - a);
}

function rowAt(past: PastReader, names: readonly string[], seq: number): NodeRow | undefined {
  let ino = ROOT_INO;
  for (const name of names) {
    const edge = past.edge(ino, name, seq);
    if (edge === undefined) return undefined;
    ino = edge.ino;
  }
  return past.node(ino, seq);
}
