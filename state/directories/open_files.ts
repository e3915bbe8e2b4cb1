import { type FileUse, type IndexWriter, journalModeOf, type NodeRow } from "../store/mod.ts";
import {
  type Author,
  compareBytes,
  compareStamps,
  type EdgeRow,
  type NodeId,
  type TreeIndex,
} from "../tree/mod.ts";
import { fileId, parseFileId } from "./file_id.ts";

/** More stamps than a replica uses during one exchange, and few enough to fit the bound of one record (`clockMax`). */
const LEAD = 4096;

type Bytes = Pick<NodeRow, "size" | "content">;

export interface OpenFilesOptions {
  readonly index: IndexWriter;
  readonly tree: TreeIndex;
  /** A file's first bytes; undefined if they are not on this replica. */
  headOf(file: Bytes): Uint8Array | undefined;
}

/**
 * Protects open files from remote changes, as `FileUse` describes. Call it after the tree has other replicas'
 * changes to `nodes`, and before the index is reconciled. Returns the files that keep their contents and lose
 * their names instead.
 */
export function keepOpenFiles(
  { index, tree, headOf }: OpenFilesOptions,
  nodes: ReadonlySet<NodeId>,
  uses: ReadonlyMap<number, FileUse>,
): Set<number> {
  const detached = new Set<number>();
  const isDatabase = (file: Bytes) => journalModeOf(headOf(file) ?? new Uint8Array()) !== undefined;
  for (const [ino, use] of uses) {
    const row = index.node(ino);
    const ref = parseFileId(index.id(ino) ?? "");
    if (!row?.nlink || !ref || ref.version !== undefined || !nodes.has(ref.node)) continue;
    const edges = tree.edges(ref.node);
    const shown = bytesOf(tree.node(ref.node)?.content);
    const isChanged = !isSame(row, shown);
    const heir = isChanged ? conflictFileOf(row, edges) : equalFileOf(tree, row, edges);
    if (heir !== undefined && index.inoOf(heir) === undefined) index.setId(ino, heir);
    else if (!isChanged || use === "shared" && heir === undefined) continue;
    else if (use !== "unused" || !isDatabase(row) && !isDatabase(shown)) detached.add(ino);
  }
  return detached;
}

/**
 * The Lamport time to skip to if this author's version of an open file has won a conflict, and the rival is a lower
 * author. Two busy writers would otherwise both win every merge, and each merge would leave a conflict file:
 *
 *     A and B send their versions 10. Meanwhile both write version 11.
 *     A: 11 wins against B's 10. B: 11 wins against A's 10.
 *
 * With the lead, B's next version wins on A, and A's program goes on in a conflict file.
 */
export function leadOf(tree: TreeIndex, node: NodeId, author: Author): number | undefined {
  const won = tree.node(node)?.content?.stamp;
  if (won?.author !== author) return undefined;
  const rival = tree.edges(node).flatMap(({ version }) => version?.stamp ?? []).sort(compareStamps).at(-1);
  return rival !== undefined && rival.author < author ? won.at + LEAD : undefined;
}

/** The id of the conflict file that has the file's contents. */
function conflictFileOf(file: Bytes, edges: readonly EdgeRow[]): string | undefined {
  const lost = edges.find(({ version, shown }) => version && shown && isSame(file, bytesOf(version)));
  return lost && fileId(lost.node, lost.version);
}

/** If two replicas created identical files and the other replica's is shown, returns that file's id. */
function equalFileOf(tree: TreeIndex, file: Bytes, edges: readonly EdgeRow[]): string | undefined {
  const hidden = edges.find(({ alive }) => alive);
  if (hidden === undefined || edges.some(({ shown }) => shown)) return undefined;
  const folder = tree.node(hidden.parent)?.alias ?? hidden.parent;
  return [folder, ...tree.aliases(folder)].flatMap((parent) => tree.named(parent, hidden.name))
    .find(({ node, shown, version, directory }) =>
      shown && !version && !directory && isSame(file, bytesOf(tree.node(node)?.content))
    )?.node;
}

function bytesOf(version: { readonly size: number; readonly descriptor: Uint8Array } | undefined): Bytes {
  return version?.size ? { size: version.size, content: version.descriptor } : { size: 0, content: null };
}

function isSame(a: Bytes, b: Bytes): boolean {
  return a.size === b.size && (a.size === 0 || compareBytes(a.content!, b.content!) === 0);
}
