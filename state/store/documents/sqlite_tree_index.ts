import type { DatabaseSync, StatementSync } from "node:sqlite";
import {
  type EdgeRow,
  type NodeId,
  type NodeRow,
  type RowChanges,
  type TreeIndex,
  type Version,
  versionId,
} from "../../tree/mod.ts";
import { reasonOf } from "../../../os/mod.ts";
import {
  packTreeEdge,
  packTreeNode,
  type TreeEdgeColumns,
  unpackTreeEdge,
  unpackTreeNode,
} from "./tree_rows.ts";
import { statementsOf } from "../statements.ts";

const REMEMBERED_MAX = 32_768;

/** The rows of the merged tree in the database. They are written in the caller's open transaction. */
export class SqliteTreeIndex implements TreeIndex {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  /** The rows of the nodes that were read or written last, while `remembering`. */
  #recent: { nodes: Map<NodeId, NodeRow>; edges: Map<NodeId, readonly EdgeRow[]> } | undefined;

  constructor(db: DatabaseSync) {
    this.#sql = statementsOf(db, SQL);
  }

  /** Keeps rows in memory until the result is disposed of. A merge reads each row that it has written several times. */
  remembering(): Disposable {
    this.#recent = { nodes: new Map(), edges: new Map() };
    return { [Symbol.dispose]: () => this.#recent = undefined };
  }

  node(id: NodeId): NodeRow | undefined {
    const known = this.#recent?.nodes.get(id);
    if (known !== undefined) return known;
    const row = this.#sql.node.get(id) as { alias: string | null; data: Uint8Array } | undefined;
    return row && unpackTreeNode(id, (row.alias ?? undefined) as NodeId | undefined, row.data);
  }

  edges(node: NodeId): readonly EdgeRow[] {
    const rows = this.#recent?.edges.get(node) ?? this.#edges(this.#sql.edges, node);
    if (this.#recent && this.#recent.edges.size < REMEMBERED_MAX) this.#recent.edges.set(node, rows);
    return rows;
  }

  named(parent: NodeId, name: string): readonly EdgeRow[] {
    return this.#edges(this.#sql.named, parent, name);
  }

  inside(parent: NodeId): readonly EdgeRow[] {
    return this.#edges(this.#sql.inside, parent);
  }

  conflicts(parent: NodeId): readonly EdgeRow[] {
    return this.#edges(this.#sql.conflicts, parent);
  }

  /** Rows with `conflict`, wherever they are shown. */
  allConflicts(): readonly EdgeRow[] {
    return this.#edges(this.#sql.allConflicts);
  }

  countConflicts(): number {
    return (this.#sql.countConflicts.get() as { count: number }).count;
  }

  aliases(node: NodeId): readonly NodeId[] {
    return (this.#sql.aliases.all(node) as { id: NodeId }[]).map(({ id }) => id);
  }

  displaced(): readonly NodeId[] {
    return (this.#sql.displaced.all() as { node: NodeId }[]).map(({ node }) => node);
  }

  /**
   * The contents to keep even if no file shows them: merge bases, and removed files that another replica may
   * revive. With `isAlone` there is no other replica, so removed files are left out.
   */
  *kept(
    isAlone: boolean,
  ): Generator<
    Pick<Version, "size" | "descriptor"> & { readonly node: NodeId; readonly isRemoved: boolean }
  > {
    for (const { id, data } of this.#sql.kept.iterate() as Iterable<{ id: NodeId; data: Uint8Array }>) {
      const { kept, nlink } = unpackTreeNode(id, undefined, data);
      if (nlink > 0 || !isAlone) {
        yield* kept.map((version) => ({ ...version, node: id, isRemoved: nlink === 0 }));
      }
    }
  }

  /** The nodes that keep contents which their file does not show. */
  keeping(): NodeId[] {
    return (this.#sql.keeping.all() as { id: NodeId }[]).map(({ id }) => id);
  }

  /** Up to `max` nodes after this one, in order of id. */
  after(id: string, max: number): NodeId[] {
    return (this.#sql.after.all(id, max) as { id: NodeId }[]).map((row) => row.id);
  }

  /** Nodes with versions that are shown as conflict files. */
  conflicted(): NodeId[] {
    return (this.#sql.conflicted.all() as { node: NodeId }[]).map(({ node }) => node);
  }

  /** Describes the first damaged row, if any. */
  firstDamage(): string | undefined {
    try {
      const nodes = this.#sql.allNodes.iterate() as Iterable<{ id: NodeId; data: Uint8Array }>;
      for (const { id, data } of nodes) unpackTreeNode(id, undefined, data);
      for (const row of this.#sql.allEdges.iterate() as unknown as Iterable<TreeEdgeColumns>) {
        unpackTreeEdge(row);
      }
      return undefined;
    } catch (thrown) {
      return reasonOf(thrown);
    }
  }

  /** Deletes all rows, so that they can be rebuilt. */
  clear(): void {
    this.#sql.clearEdges.run();
    this.#sql.clearNodes.run();
  }

  write({ nodes, forgotten, edges, removed }: RowChanges): void {
    const recent = this.#recent;
    if (recent) {
      for (const id of forgotten) recent.nodes.delete(id);
      for (const row of nodes) recent.nodes.set(row.id, row);
      for (const { node } of removed) recent.edges.delete(node);
      for (const row of edges) {
        if (recent.edges.get(row.node)?.length === 0) recent.edges.set(row.node, [row]);
        else recent.edges.delete(row.node);
      }
    }
    for (const id of forgotten) this.#sql.removeNode.run(id);
    for (const { node, slot, version } of removed) this.#sql.removeEdge.run(node, slot, version ?? "");
    for (const row of nodes) {
      const kept = row.kept.length > 0 ? 1 : null;
      this.#sql.putNode.run(row.id, row.alias ?? null, packTreeNode(row), kept);
    }
    for (const row of edges) {
      const conflictIn = row.conflict && row.shown ? row.shown.parent : null;
      const version = row.version ? versionId(row.version.stamp) : "";
      const { node, slot, parent, name, displaced } = row;
      this.#sql.putEdge.run(
        node,
        slot,
        version,
        parent,
        name,
        conflictIn,
        displaced ? 1 : null,
        packTreeEdge(row),
      );
    }
  }

  #edges(statement: StatementSync, ...words: string[]): EdgeRow[] {
    return (statement.all(...words) as unknown as TreeEdgeColumns[]).map(unpackTreeEdge);
  }
}

const COLUMNS = "SELECT node, slot, parent, name, data FROM tree_edge";

const SQL = {
  node: "SELECT alias, data FROM tree_node WHERE id = ?",
  putNode: "INSERT OR REPLACE INTO tree_node(id, alias, data, kept) VALUES(?, ?, ?, ?)",
  removeNode: "DELETE FROM tree_node WHERE id = ?",
  edges: `${COLUMNS} WHERE node = ?`,
  named: `${COLUMNS} WHERE parent = ? AND name = ?`,
  inside: `${COLUMNS} WHERE parent = ?`,
  conflicts: `${COLUMNS} WHERE conflictIn = ?`,
  allConflicts: `${COLUMNS} WHERE conflictIn IS NOT NULL`,
  countConflicts: "SELECT count(*) AS count FROM tree_edge WHERE conflictIn IS NOT NULL",
  aliases: "SELECT id FROM tree_node WHERE alias = ?",
  displaced: "SELECT DISTINCT node FROM tree_edge WHERE displaced = 1",
  after: "SELECT id FROM tree_node WHERE id > ? ORDER BY id LIMIT +?",
  conflicted: "SELECT DISTINCT node FROM tree_edge WHERE conflictIn IS NOT NULL AND version <> ''",
  removeEdge: "DELETE FROM tree_edge WHERE node = ? AND slot = ? AND version = ?",
  kept: "SELECT id, data FROM tree_node WHERE kept IS NOT NULL",
  keeping: "SELECT id FROM tree_node WHERE kept IS NOT NULL",
  allNodes: "SELECT id, data FROM tree_node",
  allEdges: COLUMNS,
  clearNodes: "DELETE FROM tree_node",
  clearEdges: "DELETE FROM tree_edge",
  putEdge:
    "INSERT OR REPLACE INTO tree_edge(node, slot, version, parent, name, conflictIn, displaced, data) " +
    "VALUES(?, ?, ?, ?, ?, ?, ?, ?)",
} as const;
