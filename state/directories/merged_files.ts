import type { IndexWriter, SqliteTreeIndex } from "../store/mod.ts";
import { compareBytes, type NodeId } from "../tree/mod.ts";

/** How many merged files are remembered. */
const MERGED_MAX = 1000;

/** Remembers the latest texts that were merged with other replicas' changes, in memory only. */
export class MergedFiles {
  #nodes: NodeId[] = [];
  /** The total number of merges. */
  count = 0;

  /** Notes the merges among these changed nodes. Call it before the index is reconciled. */
  note(tree: SqliteTreeIndex, index: IndexWriter, nodes: Iterable<NodeId>): void {
    for (const node of nodes) {
      const { isMerged, content } = tree.node(node) ?? {};
      if (!isMerged || !content) continue;
      const before = index.node(index.inoOf(node) ?? 0)?.content ?? new Uint8Array();
      if (compareBytes(before, content.descriptor) === 0) continue;
      this.#nodes.push(node);
      this.count++;
    }
    this.#nodes = this.#nodes.slice(-MERGED_MAX);
  }

  /** The volume paths of the remembered merges since the total was `count`. */
  since(count: number, index: IndexWriter): string[] {
    const added = this.count - count;
    const paths = this.#nodes.slice(added === 0 ? this.#nodes.length : -added).flatMap((node) => {
      const edge = index.edgeTo(index.inoOf(node) ?? 0);
      const folder = edge && index.pathOf(edge.parent);
      return folder === undefined ? [] : [`${folder}/${edge!.name}`];
    });
    return [...new Set(paths)].sort();
  }
}
