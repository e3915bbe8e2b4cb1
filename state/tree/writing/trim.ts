import {
  type Candidate,
  CHOICE_PART,
  compareBytes,
  compareCandidates,
  creatorOf,
  directoryOf,
  type DocId,
  type Facts,
  type Key,
  keyOf,
  type KeyParts,
  Malformed,
  type NodeId,
  packAttributes,
  packEdge,
  Packer,
  packTouch,
  packXattr,
  parseKey,
  payloadOf,
  readFacts,
  ROOT,
  type Slot,
  type Touch,
  TOUCHED_KEY,
  touchesOf,
  type TreeDocument,
  unpackEntryLocations,
  unpackXattr,
  versionId,
} from "../../entries/mod.ts";
import type { EdgeRow, TreeIndex } from "../rows.ts";
import { compareTouches } from "../node_state.ts";

/** One write of a trim: it gives a key a single payload, or deletes the key. */
export interface Trimmed {
  readonly key: Key;
  readonly node: NodeId | undefined;
  readonly payload: Uint8Array | undefined;
}

/**
 * Garbage-collects a document: yields the writes that delete its tombstones and dead entries. The shown tree
 * and unresolved conflicts stay the same.
 *
 * A node's entries are left alone unless every document that mentions the node is stable. Until then a
 * concurrent write may still arrive, and must revive the node with everything that it had. `onWait` is called
 * when an entry stays only until another document is trimmed.
 */
export function* trimmed(
  old: TreeDocument,
  document: (id: DocId) => TreeDocument | undefined,
  index: TreeIndex,
  isStable: (id: DocId) => boolean,
  onWait: () => void,
): Iterable<Trimmed> {
  if (!isStable(old.id)) return;
  const live = new LiveEntries(old, document, index, isStable, onWait);
  for (const key of old.keys().sort()) {
    if (key === TOUCHED_KEY) continue;
    const parts = parseKey(key);
    const node = parts?.node;
    const values = old.get(key);
    const kept = parts ? live.payloadsOf(key, parts) : [];
    if (kept === "all" || kept.length > 1) continue;
    if (kept.length === 0) {
      // Attributes that stay are written at the end, by `added`.
      if (parts?.kind !== "attributes" || !live.keepsAttributes(parts.node)) {
        yield { key, node, payload: undefined };
      }
    } else if (!values.every((value) => isPayload(value, parts!.node, kept[0]))) {
      // Skip siblings that already equal the payload. Two replicas that trim concurrently write such
      // siblings, and rewriting them would never end.
      yield { key, node, payload: kept[0] };
    }
  }
  yield* live.added();
}

function isPayload(value: Uint8Array, node: NodeId, payload: Uint8Array): boolean {
  try {
    return compareBytes(payloadOf(value, node), payload) === 0;
  } catch (thrown) {
    if (thrown instanceof Malformed) return false;
    throw thrown;
  }
}

interface NodeRows {
  readonly node: NodeId;
  readonly rows: readonly EdgeRow[];
  readonly docs: ReturnType<typeof unpackEntryLocations>;
}

class LiveEntries {
  readonly #old: TreeDocument;
  readonly #document: (id: DocId) => TreeDocument | undefined;
  readonly #index: TreeIndex;
  /** While any directory is displaced, stale edges stay: a directory may have to fall back to one. */
  readonly #keepsStale: boolean;
  readonly #isStable: (id: DocId) => boolean;
  readonly #onWait: () => void;
  readonly #attributes = new Map<NodeId, Uint8Array>();
  /** The newest time among the edges that are deleted, and among those that stay. */
  #gone: Touch | undefined;
  #stays: Touch | undefined;
  #last: NodeRows | undefined;

  constructor(
    old: TreeDocument,
    document: (id: DocId) => TreeDocument | undefined,
    index: TreeIndex,
    isStable: (id: DocId) => boolean,
    onWait: () => void,
  ) {
    this.#old = old;
    this.#document = document;
    this.#index = index;
    this.#isStable = isStable;
    this.#onWait = onWait;
    this.#keepsStale = index.displaced().length > 0;
    for (const touch of touchesOf(old, TOUCHED_KEY, undefined)) this.#gone = newer(this.#gone, touch);
  }

  /**
   * The payloads that a key keeps, in a deterministic order. `all` means that the key must not be touched.
   */
  payloadsOf(key: Key, parts: KeyParts): Uint8Array[] | "all" {
    const values = this.#old.get(key);
    const payloads: Uint8Array[] = [];
    for (const value of values) {
      try {
        payloads.push(payloadOf(value, parts.node));
      } catch (thrown) {
        if (!(thrown instanceof Malformed)) throw thrown;
      }
    }
    const distinct = payloads.sort(compareBytes)
      .filter((payload, i, all) => i === 0 || compareBytes(payload, all[i - 1]) !== 0);
    const kept = this.#kept(parts, distinct);
    if (parts.kind === "edge") {
      const stays = kept === "all" || kept.length > 0;
      for (const touch of touchesOf(this.#old, key, parts.node)) {
        if (stays) this.#stays = newer(this.#stays, touch);
        else this.#gone = newer(this.#gone, touch);
      }
    }
    return kept;
  }

  /** Whether `added` yields the node's attributes. */
  keepsAttributes(node: NodeId): boolean {
    return this.#attributes.has(node);
  }

  /**
   * The entries that preserve information from deleted edges: nodes' attributes, and the directory's time.
   */
  *added(): Iterable<Trimmed> {
    for (const [node, payload] of this.#attributes) {
      const key = keyOf(node, "m");
      const values = this.#old.get(key);
      if (values.length > 0 && values.every((value) => isPayload(value, node, payload))) continue;
      yield { key, node, payload };
    }
    const directory = directoryOf(this.#old.id);
    const values = this.#old.get(TOUCHED_KEY);
    // A removed directory needs no time.
    const isGone = directory !== ROOT && !this.#index.edges(directory).some(({ alive }) => alive);
    const isNeeded = this.#gone !== undefined && newer(this.#stays, this.#gone) === this.#gone;
    if (isGone || !isNeeded) {
      if (values.length > 0) yield { key: TOUCHED_KEY, node: undefined, payload: undefined };
      return;
    }
    const payload = packTouch(this.#gone!, directory);
    if (values.length > 0 && values.every((value) => isPayload(value, directory, payload))) return;
    yield { key: TOUCHED_KEY, node: undefined, payload };
  }

  #kept(parts: KeyParts, values: Uint8Array[]): Uint8Array[] | "all" {
    const { node } = parts;
    const { rows, docs } = this.#rowsOf(node);
    if ([...docs.keys()].some((doc) => !this.#isStable(doc))) return "all";
    // The node is removed and no other document mentions it, so all of its entries can go.
    if (docs.size === 1 && rows.length > 0 && !rows.some((row) => row.alive)) return [];
    const facts = this.#factsOf(node, docs);
    const isRoot = parts.kind === "attributes" && rows.length === 0 &&
      facts.attributes?.kind === "directory" &&
      docs.size === 1;
    if (!isRoot && !rows.some((row) => row.alive)) {
      // The node is removed. Its winning tombstone stays while another document has an older edge, which
      // would win without it.
      if (parts.kind !== "edge" || docs.size === 1) return [];
      if (this.#keepsStale || this.#winningEdge(parts.slot, facts, rows)) return values;
      // An older tombstone may cover versions. It stays while those are stored, since uncovered versions
      // would revive the file.
      if (facts.home === this.#old.id || facts.versions.length + facts.lost.length === 0) return [];
      this.#onWait();
      return values;
    }
    switch (parts.kind) {
      case "edge": {
        // A revived file's contents depend on all of its tombstones, in every document.
        const isRevived = rows.some((row) => row.removed && row.alive && !row.version && !row.directory);
        // The conflict files of a removed file are shown beside its tombstone, and would go with it.
        const hasOnlyConflicts = rows.every((row) => !row.alive || row.version);
        if (this.#keepsStale || isRevived || hasOnlyConflicts) return values;
        const held = this.#winningEdge(parts.slot, facts, rows);
        // Never rewrite a live edge. A concurrent removal keeps the counter, and would lose to the rewritten
        // edge.
        if (held !== undefined && !held.edge.removed) return "all";
        // The tombstone of one of several names stays while older edges in other documents could restore that
        // name.
        const stays = held !== undefined && (!held.row.removed || held.row.alive || docs.size > 1);
        const attributes = facts.home === this.#old.id ? facts.attributes : undefined;
        if (stays) return [packEdge({ ...held.edge, attributes: held.edge.attributes && attributes }, node)];
        const here = (facts.places.get(parts.slot) ?? []).filter((edge) => edge.doc === this.#old.id);
        if (here.some((edge) => edge.attributes) && attributes) this.#keepAttributes(node, facts.home);
        return [];
      }
      case "attributes":
        this.#keepAttributes(node, facts.home);
        return [];
      case "content":
        return values;
      case "lost":
        return facts.lost.some(({ stamp }) => versionId(stamp) === parts.version) ? values.slice(-1) : [];
      case "resolved":
        // Every replica has heard of the choice.
        if (parts.part === CHOICE_PART) return [];
        return this.#old.get(keyOf(node, "c")).length > 1 ? values.slice(-1) : [];
      case "xattr": {
        const value = facts.xattrs.get(parts.name);
        return value ? values.filter((each) => isXattr(each, node, value)).slice(-1) : [];
      }
    }
  }

  /** Caches the last node, since a node's keys are visited one after the other. */
  #rowsOf(node: NodeId): NodeRows {
    if (this.#last?.node === node) return this.#last;
    const docs = unpackEntryLocations(this.#index.node(node)?.records ?? "");
    return this.#last = { node, rows: this.#index.edges(node), docs };
  }

  /** The place's winning edge and its row, if that edge is in this document. */
  #winningEdge(
    slot: Slot,
    facts: Facts,
    rows: readonly EdgeRow[],
  ): { edge: Candidate; row: EdgeRow } | undefined {
    const here = (facts.places.get(slot) ?? []).filter(({ doc }) => doc === this.#old.id);
    const [edge] = here.sort(compareCandidates);
    const row = rows.find((each) => each.slot === slot && !each.version);
    if (edge === undefined || row === undefined) return undefined;
    const holds = row.parent === edge.parent && row.counter === edge.counter &&
      row.author === edge.stamp.author;
    return holds ? { edge, row } : undefined;
  }

  #keepAttributes(node: NodeId, home: DocId | undefined): void {
    const facts = this.#factsOf(node, unpackEntryLocations(this.#index.node(node)?.records ?? ""));
    if (!facts.attributes || home !== this.#old.id) return;
    const packer = new Packer();
    packAttributes(packer, facts.attributes, creatorOf(node));
    this.#attributes.set(node, packer.take());
  }

  #factsOf(node: NodeId, records: ReturnType<typeof unpackEntryLocations>): Facts {
    return readFacts(node, records, (doc) => doc === this.#old.id ? this.#old : this.#document(doc));
  }
}

function newer(a: Touch | undefined, b: Touch): Touch {
  return a === undefined || compareTouches(a, b) < 0 ? b : a;
}

function isXattr(bytes: Uint8Array, node: NodeId, value: Uint8Array): boolean {
  try {
    const xattr = unpackXattr(bytes, node);
    return xattr.value !== undefined && compareBytes(xattr.value, value) === 0 &&
      compareBytes(packXattr(xattr, node), bytes) === 0;
  } catch {
    return false;
  }
}
