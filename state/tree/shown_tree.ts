import {
  type Candidate,
  directoryOf,
  type DocId,
  edgeKey,
  type Facts,
  FactsReader,
  type Key,
  type KeyParts,
  type NodeId,
  parseKey,
  type Problem,
  ROOT,
  type Touch,
  TOUCHED_KEY,
  touchesOf,
  type TreeDocument,
} from "../entries/mod.ts";
import { conflictNames, decideName } from "./name_conflicts.ts";
import { breakCycles, edgeAt } from "./cycles.ts";
import type { EdgeRow, NodeRow } from "./rows.ts";
import {
  afterMerge,
  compareTouches,
  type Merger,
  type NodeState,
  nodeStateOf,
  rowOf,
  shownAttributes,
} from "./node_state.ts";

export type ShownNode = Pick<NodeRow, "id" | "attributes" | "content" | "xattrs">;

export interface ShownTree {
  /** Each shown directory's names. A name leads to a node, or to a losing version of one. */
  readonly directories: ReadonlyMap<NodeId, ReadonlyMap<string, Pick<EdgeRow, "node" | "version">>>;
  /** The nodes that are reachable from the root. */
  readonly nodes: ReadonlyMap<NodeId, ShownNode>;
  /** The invalid entries that were ignored, in no order. */
  readonly problems: readonly Problem[];
}

/**
 * Streams nodes out as soon as they are complete, so that for most of a large tree only the names stay in
 * memory.
 */
export interface Streaming {
  /**
   * Whether `doc` holds all of the node's entries. An entry in a later document is then reported as a
   * problem.
   */
  isWhole(node: NodeId, doc: DocId): boolean;
  /**
   * Receives a node that is not a directory, has a name and has no losing versions. The node is left out of
   * `nodes`, and is in the tree if a directory lists it.
   */
  take(node: ShownNode): void;
  /** Returns a node that `take` received. Called when another file claims the same name. */
  again(node: NodeId): Pick<ShownNode, "attributes" | "content" | "xattrs"> | undefined;
}

/**
 * Computes the shown tree from scratch: the reference for `View`, which updates it incrementally. It reads
 * everything and takes no short cut, so that tests and `verify` can compare the two.
 */
export function shownTree(
  documents: Iterable<TreeDocument>,
  merge: Merger,
  streaming?: Streaming,
): ShownTree {
  const problems: Problem[] = [];
  const readers = new Map<NodeId, FactsReader>();
  const touched = new Map<NodeId, Touch>();
  const tree = new ShownTreeBuilder(touched, merge, streaming);
  for (const document of documents) {
    const { id: doc } = document;
    const begun: NodeId[] = [];
    for (const key of document.keys()) {
      const parts = parseKey(key);
      if (parts && tree.isWhole(parts.node)) {
        problems.push({ doc, key, reason: "It is of a node that the index has in another document only" });
      } else if (parts) {
        let reader = readers.get(parts.node);
        if (!reader) {
          readers.set(parts.node, reader = new FactsReader(parts.node, problems));
          if (streaming) begun.push(parts.node);
        }
        reader.add(doc, parts, document.get(key));
      } else if (key !== TOUCHED_KEY) {
        problems.push({ doc, key, reason: "A key is unknown to this program" });
      }
      if (parts?.kind === "edge" || key === TOUCHED_KEY) touch(touched, document, key, parts);
    }
    for (const node of begun) {
      if (!streaming!.isWhole(node, doc)) continue;
      tree.addWhole(readers.get(node)!.facts(), doc);
      readers.delete(node);
    }
  }
  for (const [node, reader] of readers) {
    tree.add(reader.facts());
    readers.delete(node);
  }
  const shown = tree.show();
  return { ...shown, problems: [...problems, ...tree.unreachable()] };
}

function touch(
  touched: Map<NodeId, Touch>,
  document: TreeDocument,
  key: Key,
  parts: KeyParts | undefined,
): void {
  const directory = directoryOf(document.id);
  for (const each of touchesOf(document, key, parts?.node)) {
    const newest = touched.get(directory);
    if (!newest || compareTouches(each, newest) > 0) touched.set(directory, each);
  }
}

class ShownTreeBuilder {
  readonly #facts = new Map<NodeId, Facts>();
  /** The nodes that `Streaming.isWhole` confirmed, each with its one document. */
  readonly #whole = new Map<NodeId, DocId>();
  readonly #touched: ReadonlyMap<NodeId, Touch>;
  readonly #merge: Merger;
  /** Rows by the directory that their own edge names. */
  readonly #rows = new Map<NodeId, EdgeRow[]>();
  readonly #states = new Map<NodeId, NodeState>();
  readonly #directories = new Map<NodeId, Map<string, EdgeRow>>();
  readonly #nodes = new Map<NodeId, ShownNode>();
  /** The directories in the tree, including aliases. */
  readonly #reached = new Set<NodeId>();

  readonly #streaming: Streaming | undefined;

  constructor(touched: ReadonlyMap<NodeId, Touch>, merge: Merger, streaming: Streaming | undefined) {
    this.#touched = touched;
    this.#merge = merge;
    this.#streaming = streaming;
  }

  add(facts: Facts): void {
    this.#facts.set(facts.node, facts);
  }

  isWhole(node: NodeId): boolean {
    return this.#whole.has(node);
  }

  /**
   * Adds a node whose entries are all in `doc`. Of a file without losing versions, only the names stay in
   * memory.
   */
  addWhole(facts: Facts, doc: DocId): void {
    const { node, attributes, xattrs } = facts;
    this.#whole.set(node, doc);
    if (!attributes || attributes.kind === "directory") return this.add(facts);
    const state = afterMerge(node, nodeStateOf(facts), this.#merge);
    if (state.losers.length > 0) return this.add(facts);
    const alive = state.places.filter((link) => link.alive);
    // Skip a file without a name, although the index may still have it because it is open.
    if (alive.length === 0) return;
    for (const link of alive) this.#add(rowOf(node, link));
    const shown = shownAttributes(facts, state, undefined);
    this.#streaming!.take({ id: node, attributes: shown, content: state.content, xattrs });
  }

  show(): Omit<ShownTree, "problems"> {
    this.#buildRows();
    this.#node(ROOT);
    this.#list(ROOT, [ROOT]);
    return { directories: this.#directories, nodes: this.#nodes };
  }

  /**
   * Reports live edges in directories that are not in the tree: the directory has not arrived yet, or the
   * edge is forged.
   */
  *unreachable(): Iterable<Problem> {
    for (const [parent, rows] of this.#rows) {
      for (const { node, slot, alive } of rows) {
        if (!alive || this.#reached.has(parent)) continue;
        const doc = this.#whole.get(node) ??
          this.#states.get(node)?.places.find((link) => link.slot === slot)?.edge.doc;
        if (doc) {
          yield { doc, key: edgeKey(node, slot), reason: "It is in a directory that is not in the tree" };
        }
      }
    }
  }

  #buildRows(): void {
    const candidates = (node: NodeId): readonly Candidate[] => this.#facts.get(node)?.places.get("") ?? [];
    const directories = [...this.#facts.keys()].filter((node) => candidates(node)[0]?.directory);
    const parentOf = (node: NodeId) => {
      const first = candidates(node)[0];
      return first?.directory ? first.parent : undefined;
    };
    const positions = breakCycles(directories, { parentOf, candidates });
    for (const [node, facts] of this.#facts) {
      const position = positions.get(node);
      const held = position === undefined ? undefined : edgeAt(candidates(node), position);
      const state = afterMerge(node, nodeStateOf(facts, held), this.#merge);
      this.#states.set(node, state);
      const displaced = position !== undefined && position !== 0;
      for (const link of state.places) {
        const alive = link.alive || displaced && facts.attributes !== undefined;
        this.#add(rowOf(node, link, displaced, alive));
      }
      const { beside } = state;
      if (!beside) continue;
      for (const version of state.losers) {
        this.#add({ ...rowOf(node, beside, displaced, true), version, conflict: true });
      }
    }
  }

  #add(row: EdgeRow): void {
    this.#rows.getOrInsert(row.parent, []).push(row);
  }

  #isAlive(row: EdgeRow): boolean {
    return row.alive || row.directory && this.#facts.get(row.node)?.attributes !== undefined &&
        (this.#rows.get(row.node) ?? []).some((inside) => this.#isAlive(inside));
  }

  /** Lists a shown directory. `members` are the directory and its aliases. */
  #list(shownIn: NodeId, members: readonly NodeId[]): void {
    const rows = members.flatMap((member) => this.#rows.get(member) ?? []).filter((row) =>
      this.#isAlive(row)
    );
    const names = new Map<string, EdgeRow>();
    this.#directories.set(shownIn, names);
    for (const member of members) this.#reached.add(member);
    const inside: EdgeRow[][] = [];
    const losers = rows.filter((row) => row.version);
    for (const [name, rivals] of Map.groupBy(rows.filter((row) => !row.version), (row) => row.name)) {
      const verdict = decideName(rivals, (node) => this.#file(node));
      names.set(name, verdict.winner ?? verdict.directories[0]);
      losers.push(...verdict.losers);
      if (verdict.directories.length > 0) inside.push([...verdict.directories]);
    }
    const own = new Set(names.keys());
    for (const [row, name] of conflictNames(losers, (name) => own.has(name))) names.set(name, row);
    for (const { node } of names.values()) this.#node(node);
    for (const rows of inside) this.#list(rows[0].node, rows.map(({ node }) => node));
  }

  #file(node: NodeId): ReturnType<Streaming["again"]> {
    const facts = this.#facts.get(node);
    if (!facts) return this.#streaming?.again(node);
    return {
      attributes: facts.attributes,
      content: this.#states.get(node)?.content,
      xattrs: facts.xattrs,
    };
  }

  #node(node: NodeId): void {
    const facts = this.#facts.get(node);
    const state = this.#states.get(node);
    if (!facts || !state) return;
    const touched = facts.attributes?.kind === "directory" ? this.#touched.get(node) : undefined;
    this.#nodes.set(node, {
      id: node,
      attributes: shownAttributes(facts, state, touched),
      content: state.content,
      xattrs: facts.xattrs,
    });
  }
}
