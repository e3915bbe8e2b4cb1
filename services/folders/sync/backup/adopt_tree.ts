/**
 * Lets a backup folder's disk win where the folder and the volume have no common base. The volume's files become the bases, so
 * every difference counts as a change that was made in the folder, and the usual rules copy it to the volume.
 */
import { type Base, type BaseIndex, UNREAD } from "../bases/base_index.ts";
import { isTemporary } from "../disk/replacer.ts";
import { recorded } from "../bases/recorded.ts";
import { BLOCK_BYTES, childOf, hashOf, split } from "../entry.ts";
import type { TreeCalls } from "../tree/tree_side.ts";
import type { Entry, Loaded } from "../types.ts";

/** The names, and the bytes of small files, that are read in one message. */
const BATCH_NAMES = 256;
const BATCH_BYTES = 4 << 20;

interface Adopting {
  readonly tree: TreeCalls;
  readonly index: BaseIndex;
  yieldIfDue(): Promise<void> | undefined;
}

type Named = readonly [name: string, entry: Entry];

/** Gives a base to every name in the tree. */
export async function adoptTree(adopting: Adopting): Promise<void> {
  await adoptNames(adopting, "", await adopting.tree.list(""));
}

/** Gives a base to one name, and to all below it. */
export async function adoptPath(adopting: Adopting, path: string, entry: Entry): Promise<void> {
  const [dir, name] = split(path);
  await adoptNames(adopting, dir, [[name, entry]]);
}

async function adoptNames(adopting: Adopting, top: string, names: Iterable<Named>): Promise<void> {
  const { tree, index } = adopting;
  const waiting = [top];
  for (let dir = waiting.pop(); dir !== undefined; dir = waiting.pop()) {
    for (const batch of batchesOf(dir === top ? names : await tree.list(dir))) {
      const results = await tree.load(dir, batch.map(([name]) => name), { fetches: false });
      for (const [i, [name, entry]] of batch.entries()) {
        const result = results[i];
        // The volume may have lost a file's contents. The folder's file replaces it then.
        const base = baseOf("entry" in result ? result : { entry, xattrs: [] });
        index.set(childOf(dir, name), base);
        if (base.kind === "directory") waiting.push(childOf(dir, name));
      }
      await adopting.yieldIfDue();
    }
  }
}

function* batchesOf(names: Iterable<Named>): Generator<Named[]> {
  let batch: Named[] = [];
  let bytes = 0;
  for (const [name, entry] of names) {
    if (entry.kind === "mount" || entry.kind === "special" || isTemporary(name)) continue;
    batch.push([name, entry]);
    if (entry.size <= BLOCK_BYTES) bytes += entry.size;
    if (batch.length < BATCH_NAMES && bytes < BATCH_BYTES) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}

function baseOf({ entry, xattrs, bytes }: Loaded): Base {
  const tree = recorded(entry, xattrs);
  // No file of the folder has this id, stamp and time. So it is read before it counts as synced, or a thin volume relies on it.
  const folder = { ...tree, id: "", stamp: UNREAD, mtime: "0.0", version: undefined };
  if (entry.kind === "directory") return { kind: "directory", size: 0, hashes: "", folder, tree };
  const hashes = bytes ? hashOf(bytes) : UNREAD;
  return { kind: entry.kind as Base["kind"], size: entry.size, hashes, folder, tree };
}
