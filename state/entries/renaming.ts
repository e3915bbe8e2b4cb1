import { type AttributesRecord, packAttributes, unpackAttributes } from "./attributes.ts";
import { Packer, Unpacker } from "./bytes.ts";
import { packVersion, unpackVersion } from "./content.ts";
import { packEdge, unpackEdge } from "./edge.ts";
import { type Author, creatorOf, type DocId, type NodeId, nodeId, numberOf } from "./id.ts";
import { type Key, keyOf, parseKey, type Slot, TOUCHED_KEY } from "./key.ts";
import { directoryOf } from "./placement.ts";
import type { Put } from "./puts.ts";
import { packStamp, packTouch, packXattr, unpackStamp, unpackTouch, unpackXattr } from "./small_entries.ts";
import { parseVersionId, type Stamp, type VersionId, versionId } from "./stamp.ts";

/**
 * One branch of a fork, in which two replicas wrote different records as the same author. The branch moves to
 * the new author `to`.
 */
export interface Branch {
  readonly to: Author;
  /** The author's stamps above this time belong to the branch. */
  clock: number | undefined;
  /** The author's newest stamp in the known records before the branch. */
  clockMin: number;
  /**
   * For each node or slot id that the branch mentions: true if the branch created it, false if it is older.
   */
  readonly made: Map<NodeId, boolean>;
}

type Changes = Iterable<readonly [DocId, readonly Put[]]>;

/** The operations of one record are assumed to lie within this time. */
const RECORD_SEC_MAX = 60;

/**
 * Rewrites the ids of nodes, slots and versions that were created on a branch of a fork, so that they cannot
 * collide with the other branch's.
 */
export class Renaming {
  readonly #branches = new Map<Author, Branch>();

  /**
   * `earlier` has the author's records before the branch, which tell where its clock stood. If some were pruned,
   * they give only a lower bound, and the branch's first record decides.
   */
  branch(author: Author, to: Author, earlier: Iterable<Changes> = [], isPruned = true): void {
    let clockMin = 0;
    for (const changes of earlier) {
      for (const at of timesIn(changes, author)) clockMin = Math.max(clockMin, at);
    }
    this.#branches.set(author, { to, clock: isPruned ? undefined : clockMin, clockMin, made: new Map() });
  }

  /**
   * Learns which ids a record of a branch created. Call it with the branch's records in order, from the
   * first. The record that creates a node is recognised by the node's initial attributes. An id of unclear
   * origin, such as the slot of a moved hard link, counts as created: at worst the name then appears twice.
   */
  learn(author: Author, changes: Changes): void {
    const branch = this.#branches.get(author);
    if (branch === undefined) return;
    const byDocument = [...changes];
    const all = byDocument.flatMap(([doc, puts]) => puts.map((put) => ({ doc, ...put })));
    if (branch.clock === undefined) {
      const own = [...timesIn(byDocument, author)].filter((at) => at > branch.clockMin);
      if (own.length > 0) branch.clock = own.reduce((a, b) => Math.min(a, b)) - 1;
    }
    const mentioned = new Map<NodeId, boolean>();
    const mention = (id: NodeId, isMade: boolean) => {
      if (creatorOf(id) === author) mentioned.set(id, isMade || (mentioned.get(id) ?? false));
    };
    for (const { doc, key, payload } of all) {
      mention(directoryOf(doc), false);
      const parts = parseKey(key);
      if (parts === undefined) continue;
      if (parts.kind !== "edge" || payload === undefined) {
        mention(parts.node, false);
        continue;
      }
      const { attributes, removed } = unpackEdge(payload, parts.node);
      mention(
        parts.node,
        attributes !== undefined && isAbove(attributes, author, branch.clock ?? branch.clockMin),
      );
      if (parts.slot !== "") mention(parts.slot, removed === undefined);
    }
    for (const [id, isMade] of mentioned) if (!branch.made.has(id)) branch.made.set(id, isMade);
  }

  node(id: NodeId): NodeId {
    const branch = this.#branches.get(creatorOf(id));
    return branch?.made.get(id) ? nodeId(branch.to, numberOf(id)) : id;
  }

  doc(id: DocId): DocId {
    const directory = directoryOf(id);
    const renamed = this.node(directory);
    return renamed === directory ? id : renamed + id.slice(directory.length) as DocId;
  }

  version(id: VersionId): VersionId {
    const stamp = parseVersionId(id);
    return stamp === undefined ? id : versionId(this.#stamp(stamp));
  }

  key(key: Key): Key {
    const parts = parseKey(key);
    if (parts === undefined) return key;
    const { kind, part } = parts;
    const letter = part[0];
    const own = kind === "edge" && parts.slot !== ""
      ? `${letter}:${this.#slot(parts.slot)}`
      : kind === "lost" || kind === "resolved"
      ? `${letter}:${this.version(parts.version)}`
      : part;
    return keyOf(this.node(parts.node), own);
  }

  /**
   * Rewrites the ids in a payload. `doc` and `key` are the old ones. Throws Malformed for an invalid payload.
   */
  payload(doc: DocId, key: Key, payload: Uint8Array): Uint8Array {
    if (key === TOUCHED_KEY) {
      const directory = directoryOf(doc);
      const { stamp, time } = unpackTouch(payload, directory);
      return packTouch({ stamp: this.#stamp(stamp), time }, this.node(directory));
    }
    const parts = parseKey(key);
    if (parts === undefined) return payload;
    const before = parts.node;
    const node = this.node(parts.node);
    switch (parts.kind) {
      case "edge": {
        const edge = unpackEdge(payload, before);
        const stamps = (of: readonly Stamp[]) => of.map((stamp) => this.#stamp(stamp));
        return packEdge({
          ...edge,
          stamp: this.#stamp(edge.stamp),
          removed: edge.removed &&
            { ...edge.removed, seen: stamps(edge.removed.seen), kept: stamps(edge.removed.kept) },
          attributes: edge.attributes && this.#attributes(edge.attributes),
        }, node);
      }
      case "attributes": {
        const packer = new Packer();
        const record = unpackAttributes(new Unpacker(payload), creatorOf(before));
        packAttributes(packer, this.#attributes(record), creatorOf(node));
        return packer.take();
      }
      case "content":
      case "lost": {
        const version = unpackVersion(payload, before);
        const { bases } = version;
        return packVersion({
          ...version,
          stamp: this.#stamp(version.stamp),
          bases: bases?.map((base) => ({ ...base, stamps: base.stamps.map((stamp) => this.#stamp(stamp)) })),
        }, node);
      }
      case "resolved":
        return packStamp(this.#stamp(unpackStamp(payload, before)), node);
      case "xattr": {
        const xattr = unpackXattr(payload, before);
        return packXattr({ ...xattr, stamp: this.#stamp(xattr.stamp) }, node);
      }
    }
  }

  #slot(slot: Slot): Slot {
    return slot === "" ? slot : this.node(slot);
  }

  #stamp(stamp: Stamp): Stamp {
    const branch = this.#branches.get(stamp.author);
    const isOf = branch?.clock !== undefined && stamp.at > branch.clock;
    return isOf ? { at: stamp.at, author: branch.to } : stamp;
  }

  #attributes(record: AttributesRecord): AttributesRecord {
    const stamps = Object.entries(record.stamps).map(([group, stamp]) => [group, this.#stamp(stamp)]);
    return { ...record, stamp: this.#stamp(record.stamp), stamps: Object.fromEntries(stamps) };
  }
}

/** Whether `author` set every attribute group after `clock`. */
function isAbove({ stamps }: AttributesRecord, author: Author, clock: number): boolean {
  return Object.values(stamps).every((stamp) => stamp.author === author && stamp.at > clock);
}

/** The times of an author's stamps in one record. */
function* timesIn(changes: Changes, author: Author): Generator<number> {
  for (const [doc, puts] of changes) {
    for (const { key, payload } of puts) {
      if (payload === undefined) continue;
      for (const stamp of [stampOf(doc, key, payload), ...recentCreation(key, payload)]) {
        if (stamp?.author === author) yield stamp.at;
      }
    }
  }
}

/** If a file is created and renamed in one record, only the attributes in its edge keep the stamp of the creation. */
function recentCreation(key: Key, payload: Uint8Array): Stamp[] {
  const parts = parseKey(key);
  if (parts?.kind !== "edge") return [];
  const { attributes, time } = unpackEdge(payload, parts.node);
  if (attributes === undefined || Math.abs(time.sec - attributes.ctime.sec) > RECORD_SEC_MAX) return [];
  return Object.values(attributes.stamps);
}

/** The stamp of the write that set a payload. */
function stampOf(doc: DocId, key: Key, payload: Uint8Array): Stamp | undefined {
  if (key === TOUCHED_KEY) return unpackTouch(payload, directoryOf(doc)).stamp;
  const parts = parseKey(key);
  switch (parts?.kind) {
    case "edge":
      return unpackEdge(payload, parts.node).stamp;
    case "attributes":
      return unpackAttributes(new Unpacker(payload), creatorOf(parts.node)).stamp;
    case "content":
      return unpackVersion(payload, parts.node).stamp;
    case "resolved":
      return unpackStamp(payload, parts.node);
    case "xattr":
      return unpackXattr(payload, parts.node).stamp;
  }
}
