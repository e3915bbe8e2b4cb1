import { S } from "../../../9p/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { type IndexReader, type NodeRow, ownAuthor } from "../../../state/store/mod.ts";
import type { VolumeStore } from "../store.ts";
import { Dentry } from "../tree/dentry.ts";

/** `copy`: this replica wrote the file, but the volume had the same text from another replica before. */
export type Authorship = "own" | "copy";

const REMEMBERED_MAX = 4096;
/** The first author of each text that was asked about, since finding one scans the index. */
const firstAuthors = new WeakMap<VolumeStore, Map<string, string | undefined>>();

/**
 * Whether this replica made a symlink, or wrote the present contents of a file that does not merge as text. Undefined if another
 * did, or the index does not have the contents yet. Also for a node of `snapshots`.
 *
 * A synced folder sends a copy as it does a new file, so only the text tells them apart. Relative links are not compared: they
 * name no file by themselves, and a package manager makes thousands.
 */
export function authorshipOf(store: VolumeStore, node: object): Authorship | undefined {
  const { index } = store;
  const row = node instanceof Dentry ? index.node(node.inode.ino) : (node as { readonly row?: NodeRow }).row;
  const own = ownAuthor(index);
  if (!row || writerOf(index, row) !== own) return undefined;
  const isLink = (row.mode & S.IFMT) === S.IFLNK;
  if (isLink && !row.target.startsWith("/")) return "own";
  const text = isLink ? row.target : row.content?.toHex();
  if (text === undefined) return undefined;
  const known = firstAuthors.getOrInsertComputed(store, () => new Map());
  const first = known.getOrInsertComputed(text, () => writerOf(index, index.past.firstLike(row)));
  evictOldest(known, REMEMBERED_MAX);
  return first === own ? "own" : "copy";
}

/** A peer's write through an export has this replica as its author, and the export may be gone by now. */
function writerOf(index: IndexReader, row: NodeRow): string | undefined {
  return row.muid.startsWith("node:") ? undefined : index.authorOf(row);
}
