import { Buffer } from "node:buffer";
import { NineError, type OthersChange } from "../../../9p/mod.ts";
import { type NodeRow, ownAuthor, sameContents } from "../../../state/store/mod.ts";
import { type Inode, qidOf } from "../tree/inode.ts";
import type { VolumeStore } from "../store.ts";

/**
 * A continuously written file gets this many versions in half an hour, which is longer than a client stays
 * disconnected.
 */
const ROWS_MAX = 1000;
/** This many bytes before the old end are compared, to decide whether a file was only appended to. */
const COMPARED_BYTES = 4096;

/**
 * How other replicas have changed a file's contents since it had this qid.version. A client asks before it
 * resumes a file that it had open on a lost connection, because meanwhile this node did not know that the
 * file was open.
 */
export function othersChange(store: VolumeStore, { ino }: Inode, version: number): OthersChange {
  const own = ownAuthor(store.index);
  const rows = store.index.past.history(ino, ROWS_MAX).map(({ node }) => node);
  const known = rows.findIndex((row) => qidOf(row).version <= version);
  const since = known < 0 ? rows : rows.slice(0, known + 1);
  const isOthers = (row: NodeRow) => row.author !== undefined && row.author !== own;
  if (!since.slice(0, -1).some((row, i) => isOthers(row) && !sameContents(row, since[i + 1]))) return "none";
  const before = since.find((row) => !isOthers(row)) ?? since.at(-1)!;
  return continues(store, since[0], before) ? "continued" : "replaced";
}

function continues(store: VolumeStore, now: NodeRow, before: NodeRow): boolean {
  if (before.size === 0 || now === before) return true;
  if (now.size < before.size) return false;
  const length = Math.min(before.size, COMPARED_BYTES);
  const endOf = ({ content }: NodeRow) => {
    const bytes = new Uint8Array(length);
    store.openContent(content!).read(before.size - length, bytes);
    return bytes;
  };
  try {
    return Buffer.compare(endOf(now), endOf(before)) === 0;
  } catch (thrown) {
    // The bytes are absent or damaged.
    if (thrown instanceof NineError) return false;
    throw thrown;
  }
}
