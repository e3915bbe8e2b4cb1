import {
  type Candidate,
  directoryOf,
  type DocId,
  type EntryLocations,
  type Facts,
  FactsReader,
  type Key,
  keyOf,
  type NodeId,
  packEntryLocations,
  parseKey,
  type Problem,
  TOUCHED_KEY,
  touchesOf,
  type TreeDocument,
  unpackEntryLocations,
} from "../entries/mod.ts";
import { areIdentical, conflictNames, decideName } from "./name_conflicts.ts";
import { breakCycles, edgeAt, type Position } from "./cycles.ts";
import { rememberedRows, RowBuffer, sameRow, type Stored } from "./row_buffer.ts";
import type { EdgeRow, NodeRow, RowChanges, TreeIndex } from "./rows.ts";
import {
  afterMerge,
  compareTouches,
  type HardLink,
  type Merger,
  type NodeState,
  nodeStateOf,
  rowOf,
  shownAttributes,
} from "./node_state.ts";

/** The result of an update. */
export interface Updated {
  /** Already written to the index. */
  readonly rows: RowChanges;
  /** The invalid entries that the update read and ignored. */
  readonly problems: readonly Problem[];
  /** The highest Lamport time in any entry that the update read. */
  readonly newest: number;
}

/**
 * Keeps the index equal to the shown tree as documents change. The shown tree is a pure function of all
 * documents: `shownTree` computes it from scratch, and this class incrementally, in four steps.
 *
 * 1. For each node with a changed entry, find its winning edges and its contents.
 * 2. Break cycles of directories, which displaces some of them.
 * 3. Revive removed directories that have live entries. This propagates upwards.
 * 4. Decide names. Directories with one name merge, which propagates downwards. Of files with one name, all
 *    but one get a conflict name.
 */
export class View {
  readonly #index: TreeIndex;
  readonly #document: (id: DocId) => TreeDocument | undefined;
  readonly #merge: Merger;

  constructor(index: TreeIndex, document: (id: DocId) => TreeDocument | undefined, merge: Merger) {
    this.#index = index;
    this.#document = document;
    this.#merge = merge;
  }

  /**
   * Updates the index for keys whose values may have changed. The nodes in `refresh` are recomputed even if
   * none of their keys changed. `stored` may have rows that were read since the last update.
   */
  update(
    changed: ReadonlyMap<DocId, Iterable<Key>>,
    refresh: Iterable<NodeId> = [],
    stored = rememberedRows(this.#index),
  ): Updated {
    const update = new Update(stored, this.#document, this.#merge);
    update.run(changed, [...refresh]);
    const { nodes, edges, ...gone } = update.rows.changes();
    const rows = {
      ...gone,
      nodes: nodes.concat(update.plain.nodes),
      edges: edges.concat(update.plain.edges),
    };
    this.#index.write(rows);
    return { rows, problems: update.problems, newest: update.newest };
  }
}

/** The working state of one update. `run` goes through the steps above. */
class Update {
  readonly rows: RowBuffer;
  /** The rows of new files that no merge rule concerns. They are not in `rows`. */
  readonly plain: { nodes: NodeRow[]; edges: EdgeRow[] } = { nodes: [], edges: [] };
  readonly problems: Problem[] = [];
  newest = 0;
  readonly #document: (id: DocId) => TreeDocument | undefined;
  readonly #merge: Merger;
  readonly #facts = new Map<NodeId, Facts>();
  readonly #records = new Map<NodeId, EntryLocations>();
  readonly #emptied = new Set<NodeId>();
  /** The names to decide again, keyed by `PARENT/NAME`. The parent is the edge's own, not the shown one. */
  readonly #contested = new Map<string, { parent: NodeId; name: string }>();
  /** Nodes whose link count may have changed. */
  readonly #counted = new Set<NodeId>();
  /** Shown directories whose conflict names may have changed. */
  readonly #renamed = new Set<NodeId>();

  constructor(index: Stored, document: (id: DocId) => TreeDocument | undefined, merge: Merger) {
    this.rows = new RowBuffer(index);
    this.#document = document;
    this.#merge = merge;
  }

  run(changed: ReadonlyMap<DocId, Iterable<Key>>, refresh: readonly NodeId[]): void {
    const nodes = new Set<NodeId>(refresh);
    for (const [id, keys] of changed) {
      const document = this.#document(id);
      if (document) this.#read(document, keys, nodes);
    }
    const fresh = [...nodes].filter((node) => this.#isNewFile(node) && nodes.delete(node));
    const positions = this.#breakCycles(nodes);
    for (const node of positions.keys()) nodes.add(node);
    for (const node of nodes) this.#updateNode(node, positions.get(node));
    for (const node of refresh) {
      for (const { alive, version, parent, name } of this.rows.edges(node)) {
        if (alive && !version) this.#contest(parent, name);
      }
    }
    this.#decide();
    if (fresh.length === 0) return;
    this.#addFiles(fresh);
    this.#decide();
  }

  #decide(): void {
    this.#revive();
    this.#decideNames();
    this.#nameLosers();
    this.#countNames();
  }

  /** Whether the index lacks the node, and its entries tell of one name and at most one version. */
  #isNewFile(node: NodeId): boolean {
    if (this.rows.node(node) !== undefined) return false;
    const { attributes, places, versions, lost } = this.#factsOf(node);
    const [edge, rival] = this.#candidates(node);
    return attributes?.kind === "file" && places.size === 1 && versions.length < 2 && lost.length === 0 &&
      edge !== undefined && rival === undefined && !edge.removed && !edge.directory;
  }

  /**
   * Most nodes of a large update are new files under free names in ordinary directories, and their rows follow from their own
   * entries. If one is not, all take the four steps: it could revive or merge the directories of the others.
   */
  #addFiles(nodes: readonly NodeId[]): void {
    const byParent = Map.groupBy(nodes, (node) => this.#candidates(node)[0].parent);
    const arePlain =
      nodes.every((node) => this.rows.node(node) === undefined && this.rows.edges(node).length === 0) &&
      byParent.entries().every(([parent, files]) => {
        const names = new Set(files.map((node) => this.#candidates(node)[0].name));
        const row = this.rows.node(parent);
        const place = this.#placeRow(parent);
        return row?.attributes?.kind === "directory" && row.alias === undefined && place?.alive !== false &&
          this.rows.aliases(parent).length === 0 && this.rows.conflicts(parent).length === 0 &&
          names.size === files.length &&
          names.values().every((name) => this.rows.named(parent, name).length === 0);
      });
    if (!arePlain) return nodes.forEach((node) => this.#updateNode(node, undefined));
    for (const [parent, files] of byParent) this.#count(parent, files.length);
    for (const node of nodes) {
      const facts = this.#factsOf(node);
      const state = nodeStateOf(facts);
      const edge = rowOf(node, state.places[0]);
      this.plain.edges.push({ ...edge, shown: { parent: edge.parent, name: edge.name } });
      this.plain.nodes.push(this.#nodeRow(facts, state, shownAttributes(facts, state, undefined), 1));
    }
  }

  #nodeRow(facts: Facts, state: NodeState, attributes: NodeRow["attributes"], nlink: number): NodeRow {
    return {
      ...this.#row(facts.node),
      records: packEntryLocations(this.#recordsOf(facts.node)),
      home: facts.home,
      attributes,
      content: state.content,
      isMerged: state.sides.length > 0,
      kept: keptBy(facts, state),
      xattrs: facts.xattrs,
      nlink,
    };
  }

  /** Adds the nodes of changed keys to `nodes`, and notes where their entries are. */
  #read(document: TreeDocument, keys: Iterable<Key>, nodes: Set<NodeId>): void {
    const directory = directoryOf(document.id);
    const touching: { key: Key; node: NodeId | undefined }[] = [];
    for (const key of keys) {
      if (key === TOUCHED_KEY) {
        touching.push({ key, node: undefined });
        nodes.add(directory);
        continue;
      }
      const parts = parseKey(key);
      if (!parts) {
        this.problems.push({ doc: document.id, key, reason: "A key is unknown to this program" });
        continue;
      }
      nodes.add(parts.node);
      const records = this.#recordsOf(parts.node);
      records.getOrInsertComputed(document.id, () => new Set()).add(parts.part);
      if (parts.kind === "edge") touching.push({ key, node: parts.node });
    }
    if (touching.length > 0) this.#touch(document, directory, touching, nodes);
  }

  /** Updates a directory's time: the newest change of its names that the documents still record. */
  #touch(
    document: TreeDocument,
    directory: NodeId,
    touching: readonly { key: Key; node: NodeId | undefined }[],
    nodes: Set<NodeId>,
  ): void {
    const row = this.#row(directory);
    let touched = row.touched;
    // The key that gave the time has changed, so any other key may now be the newest.
    if (touched?.doc === document.id && touching.some(({ key }) => key === touched?.key)) touched = undefined;
    const isOutdated = touched === undefined;
    const newest = (from: TreeDocument, { key, node }: { key: Key; node: NodeId | undefined }) => {
      for (const touch of touchesOf(from, key, node)) {
        if (!touched || compareTouches(touch, touched) > 0) touched = { ...touch, doc: from.id, key };
      }
    };
    for (const each of touching) newest(document, each);
    // Scan all keys only if the time went back. Honest replicas write ever newer stamps.
    if (isOutdated && row.touched && (!touched || compareTouches(touched, row.touched) < 0)) {
      for (const { from, key, node } of this.#allTouching(directory)) newest(from, { key, node });
    }
    if (touched === row.touched) return;
    this.rows.setNode({ ...row, touched });
    nodes.add(directory);
  }

  *#allTouching(directory: NodeId): Iterable<{ from: TreeDocument; key: Key; node: NodeId | undefined }> {
    for (const from of this.#shardsOf(directory)) {
      for (const key of from.keys()) {
        const parts = parseKey(key);
        if (parts?.kind === "edge") yield { from, key, node: parts.node };
        else if (key === TOUCHED_KEY) yield { from, key, node: undefined };
      }
    }
  }

  /** All documents of a directory on this replica. A shard exists only if the one above it does. */
  *#shardsOf(directory: NodeId): Iterable<TreeDocument> {
    const open = [directory as string];
    for (let id = open.pop(); id !== undefined; id = open.pop()) {
      const document = this.#document(id as DocId);
      if (!document) continue;
      yield document;
      if (id.length - directory.length > 6) continue;
      const stem = id === directory ? id + "." : id;
      for (let digit = 0; digit < 16; digit++) open.push(stem + digit.toString(16));
    }
  }

  #breakCycles(nodes: ReadonlySet<NodeId>): Map<NodeId, Position> {
    const moved = new Set<NodeId>();
    for (const node of this.rows.displaced()) if (this.#candidates(node)[0]?.directory) moved.add(node);
    for (const node of nodes) {
      const candidate = this.#candidates(node)[0];
      if (!candidate?.directory) continue;
      const row = this.#placeRow(node);
      if (!row?.directory || row.displaced || row.parent !== candidate.parent) moved.add(node);
    }
    return breakCycles(moved, {
      parentOf: (node) => {
        const place = this.#facts.has(node) ? this.#candidates(node)[0] : this.#placeRow(node);
        return place?.directory ? place.parent : undefined;
      },
      candidates: (node) => this.#candidates(node),
    });
  }

  #placeRow(node: NodeId): EdgeRow | undefined {
    return this.rows.edges(node).find((row) => row.slot === "" && !row.version);
  }

  #candidates(node: NodeId): readonly Candidate[] {
    return this.#factsOf(node).places.get("") ?? [];
  }

  /** Recomputes a node's rows, and notes the names and directories that this affects. */
  #updateNode(node: NodeId, position: Position | undefined): void {
    const facts = this.#factsOf(node);
    const held = position === undefined ? undefined : edgeAt(this.#candidates(node), position);
    const state = afterMerge(node, nodeStateOf(facts, held), this.#merge);
    const row = this.#row(node);
    const displaced = position !== undefined && position !== 0;
    const places = new Set<EdgeRow>();
    for (const link of state.places) places.add(this.#place(link, row, displaced, facts));
    for (const version of state.losers) {
      const beside = state.beside as HardLink;
      places.add({
        ...this.#place(beside, row, false, facts),
        version,
        removed: false,
        alive: true,
        conflict: true,
      });
    }
    this.#replace(node, [...places]);
    this.#counted.add(node);
    // A node that is no longer a directory cannot be an alias.
    if (!state.places.some(({ edge }) => edge.directory)) this.#alias(node, undefined);
    const attributes = shownAttributes(facts, state, attributesTouch(row, facts));
    const next = this.#nodeRow(facts, state, attributes, row.nlink);
    this.rows.setNode(next);
    // The file may have become, or ceased to be, a duplicate of another with its name.
    if (row.attributes && attributes?.kind !== "directory" && !areIdentical(row, next)) {
      for (const { alive, version, parent, name } of places) {
        if (alive && !version) this.#contest(parent, name);
      }
    }
  }

  #place(link: HardLink, node: NodeRow, displaced: boolean, facts: Facts): EdgeRow {
    const isKept = facts.attributes !== undefined && link.edge.directory && (displaced || node.shows > 0);
    return rowOf(facts.node, link, displaced, link.alive || isKept);
  }

  /** Replaces a node's edge rows. A row that did not move keeps its shown name until names are decided. */
  #replace(node: NodeId, rows: readonly EdgeRow[]): void {
    const before = this.rows.edges(node);
    for (const old of before) {
      if (!rows.some((row) => isSamePlace(row, old))) {
        this.rows.removeEdge(old);
        this.#edgeRemoved(old);
      }
    }
    for (const row of rows) {
      const old = before.find((other) => isSamePlace(row, other));
      const stays = old?.parent === row.parent && old.name === row.name;
      const next = old && stays ? { ...row, shown: old.shown, conflict: old.conflict } : row;
      if (old && sameRow(old, next)) continue;
      this.rows.setEdge(next);
      if (old) this.#edgeRemoved(old);
      if (next.alive) this.#edgeAdded(next);
      else this.#contest(next.parent, next.name);
    }
  }

  #edgeAdded(row: EdgeRow): void {
    this.#count(row.parent, 1);
    this.#contest(row.parent, row.name);
  }

  #edgeRemoved(row: EdgeRow): void {
    if (row.alive) this.#count(row.parent, -1);
    this.#contest(row.parent, row.name);
    if (row.conflict && row.shown) this.#renamed.add(row.shown.parent);
  }

  #count(directory: NodeId, difference: number): void {
    const row = this.#row(directory);
    const shows = row.shows + difference;
    this.rows.setNode({ ...row, shows });
    if ((row.shows === 0) !== (shows === 0)) this.#emptied.add(directory);
  }

  #contest(parent: NodeId, name: string): void {
    this.#contested.set(parent + "/" + name, { parent, name });
  }

  /**
   * A removed directory is alive while any entry in it is:
   *
   *     A: rm -r d
   *     B: creates d/new
   *     Both show: d with only d/new
   */
  #revive(): void {
    for (const directory of this.#emptied) {
      this.#emptied.delete(directory);
      const row = this.#placeRow(directory);
      if (!row || !row.directory) continue;
      const { shows, attributes } = this.#row(directory);
      const alive = attributes !== undefined && (!row.removed || row.displaced || shows > 0);
      if (alive === row.alive) continue;
      const next = { ...row, alive };
      this.rows.setEdge(next);
      this.#edgeRemoved(row);
      if (alive) this.#edgeAdded(next);
      this.#counted.add(directory);
    }
  }

  /** Decides each contested name among the edges that claim it in a shown directory. */
  #decideNames(): void {
    for (const [key, { parent, name }] of this.#contested) {
      this.#contested.delete(key);
      const shownIn = this.#shownAs(parent);
      const rows = this.#named(shownIn, name);
      const rivals = rows.filter((row) => row.alive && !row.version);
      const { directories, winner, losers, duplicates } = decideName(rivals, (node) => this.rows.node(node));
      const here = { parent: shownIn, name };
      directories.forEach((row, i) => {
        this.#show(row, i === 0 ? here : undefined, false);
        this.#alias(row.node, i === 0 ? undefined : directories[0].node);
      });
      if (winner) this.#show(winner, here, false);
      for (const row of losers) this.#markLoser(row, shownIn);
      for (const row of duplicates) this.#show(row, undefined, false);
      for (const row of rows) {
        if (row.version) this.#markLoser(row, shownIn);
        else if (!row.alive) {
          this.#show(row, undefined, false);
          if (row.directory) this.#alias(row.node, undefined);
        }
      }
      // This name may have been a loser's conflict name, or may now be free for one.
      if (!this.#renamed.has(shownIn) && this.rows.conflicts(shownIn).length > 0) this.#renamed.add(shownIn);
    }
  }

  #shownAs(directory: NodeId): NodeId {
    return this.rows.node(directory)?.alias ?? directory;
  }

  #named(shownIn: NodeId, name: string): EdgeRow[] {
    const rows = this.rows.named(shownIn, name);
    for (const member of this.rows.aliases(shownIn)) rows.push(...this.rows.named(member, name));
    return rows;
  }

  #show(row: EdgeRow, shown: EdgeRow["shown"], conflict: boolean): void {
    if (row.conflict && row.shown) this.#renamed.add(row.shown.parent);
    const next = { ...row, shown, conflict };
    if (sameRow(row, next)) return;
    this.rows.setEdge(next);
    this.#counted.add(row.node);
  }

  /** Marks a row as a loser. It gets its conflict name at the end, when the free names are known. */
  #markLoser(row: EdgeRow, parent: NodeId): void {
    if (row.conflict && row.shown?.parent === parent) {
      this.#renamed.add(parent);
      return;
    }
    this.#show(row, { parent, name: row.name }, true);
    this.#renamed.add(parent);
  }

  /** Merges a directory into another, or separates it again. All names in it are then decided again. */
  #alias(directory: NodeId, alias: NodeId | undefined): void {
    const row = this.#row(directory);
    if (row.alias === alias) return;
    this.#renamed.add(this.#shownAs(directory)).add(alias ?? directory);
    for (const { name } of this.rows.inside(directory)) {
      // The names in the directory that it leaves are decided again too.
      if (row.alias !== undefined) this.#contest(row.alias, name);
      this.#contest(directory, name);
    }
    this.rows.setNode({ ...row, alias });
  }

  #nameLosers(): void {
    for (const parent of this.#renamed) {
      const losers = this.rows.conflicts(parent);
      if (losers.length === 0) continue;
      const isTaken = (name: string) =>
        this.#named(parent, name).some((row) => row.alive && !row.version && !row.conflict);
      for (const [row, name] of conflictNames(losers, isTaken)) this.#show(row, { parent, name }, true);
    }
  }

  /** Recounts links. A directory that is an alias counts as having its name. */
  #countNames(): void {
    for (const node of this.#counted) {
      const row = this.#row(node);
      let nlink = 0;
      for (const { alive, version, directory, shown } of this.rows.edges(node)) {
        if (alive && !version && (directory || shown)) nlink++;
      }
      if (nlink !== row.nlink) this.rows.setNode({ ...row, nlink });
    }
  }

  #factsOf(node: NodeId): Facts {
    const known = this.#facts.get(node);
    if (known) return known;
    const reader = new FactsReader(node, this.problems);
    for (const [doc, parts] of this.#recordsOf(node)) {
      const document = this.#document(doc);
      if (!document) continue;
      for (const part of parts) {
        const key = keyOf(node, part);
        const known = parseKey(key);
        const values = document.get(key);
        // The key may have been deleted.
        if (values.length === 0) parts.delete(part);
        else if (known) reader.add(doc, known, values);
      }
      if (parts.size === 0) this.#recordsOf(node).delete(doc);
    }
    const facts = reader.facts();
    this.newest = Math.max(this.newest, facts.newest);
    this.#facts.set(node, facts);
    return facts;
  }

  #recordsOf(node: NodeId): EntryLocations {
    let records = this.#records.get(node);
    if (!records) {
      this.#records.set(node, records = unpackEntryLocations(this.rows.node(node)?.records ?? ""));
    }
    return records;
  }

  #row(node: NodeId): NodeRow {
    return this.rows.node(node) ?? {
      id: node,
      records: "",
      home: undefined,
      attributes: undefined,
      content: undefined,
      isMerged: false,
      kept: NOTHING,
      xattrs: NO_XATTRS,
      nlink: 0,
      shows: 0,
      alias: undefined,
      touched: undefined,
    };
  }
}

const NO_XATTRS: ReadonlyMap<string, Uint8Array> = new Map();
const NOTHING: NodeRow["kept"] = [];

/**
 * The contents that must stay stored besides the shown ones. A replica must be able to repeat its merges, and
 * to merge with sides that arrive later. A removed file's versions are needed if a concurrent link or move
 * revives it.
 */
function keptBy({ versions, lost }: Facts, { places, content, losers }: NodeState): NodeRow["kept"] {
  const bases = versions.flatMap((version) => version.bases ?? []);
  const isShown = places.some(({ alive }) => alive);
  const hidden = [...versions, ...lost].filter((version) =>
    !isShown || versions.length > 1 || version !== content && !losers.includes(version)
  );
  const kept = [...hidden, ...bases];
  return kept.length > 0 ? kept.map(({ size, descriptor }) => ({ size, descriptor })) : NOTHING;
}

function isSamePlace(a: EdgeRow, b: EdgeRow): boolean {
  return a.slot === b.slot && a.version?.stamp.at === b.version?.stamp.at &&
    a.version?.stamp.author === b.version?.stamp.author;
}

function attributesTouch(row: NodeRow, facts: Facts): NodeRow["touched"] {
  return facts.attributes?.kind === "directory" ? row.touched : undefined;
}
