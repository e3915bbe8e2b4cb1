import {
  type Attributes,
  type Base,
  basesAfter,
  compareBytes,
  compareTimes,
  type Content,
  documentOf,
  type Facts,
  isSameContent,
  newAttributes,
  type NodeId,
  packVersion,
  packXattr,
  ROOT,
  type Time,
  type Version,
  type VersionId,
  versionId,
  versionsByRemoval,
} from "../../entries/mod.ts";
import type { KeyWriter } from "./key_writer.ts";
import type { NodeRow } from "../rows.ts";

/** A name in the shown tree: the node, with the shown directory and name under which it was found. */
export interface At {
  readonly node: NodeId;
  readonly parent: NodeId;
  readonly name: string;
}

/** A file without its names. */
export type File = Pick<NodeRow, "attributes" | "content" | "xattrs">;

/** Creates nodes and writes their attributes and contents. `NameWriter` handles their names. */
export class NodeWriter {
  readonly #keys: KeyWriter;
  readonly #shared: () => number;

  /** `shared` returns the Lamport time up to which this author's writes may be on other replicas. */
  constructor(keys: KeyWriter, shared: () => number) {
    this.#keys = keys;
    this.#shared = shared;
  }

  createRoot(attributes: Attributes): void {
    const record = newAttributes(attributes, this.#keys.stamp());
    this.#keys.putAttributes(ROOT, documentOf(ROOT), record);
  }

  create(at: At, attributes: Attributes, content?: Content): void {
    const { node, parent, name } = at;
    const stamp = this.#keys.stamp();
    const record = newAttributes(attributes, stamp);
    const home = this.#keys.placeFor(parent, name);
    const directory = attributes.kind === "directory";
    const edge = { name, directory, counter: 1, stamp, time: attributes.ctime, attributes: record };
    this.#keys.noteCreated(node, { home, edge, attributes: record, isWritten: false });
    this.#keys.putEdge(home, node, "", edge);
    if (content) this.content(node, content);
  }

  setattr(
    node: NodeId,
    change: Partial<Pick<Attributes, "mode" | "uid" | "gid" | "atime" | "mtime">>,
    time: Time,
  ): void {
    const made = this.#keys.created(node);
    const known = made ?? this.#keys.lookUp(node);
    if (!known) return;
    const { home, attributes } = known;
    const stamp = this.#keys.stamp();
    const stamps = { ...attributes.stamps };
    for (const group of Object.keys(change) as (keyof typeof change)[]) {
      if (change[group] !== undefined) stamps[group] = stamp;
    }
    const record = {
      ...attributes,
      mode: change.mode ?? attributes.mode,
      uid: change.uid ?? attributes.uid,
      gid: change.gid ?? attributes.gid,
      atime: change.atime ?? attributes.atime,
      mtime: change.mtime ?? attributes.mtime,
      ctime: time,
      stamp,
      stamps,
    };
    known.attributes = record;
    // No replica has seen the new node yet, so its attributes can stay in the creating edge and need no key.
    if (made) this.#keys.putEdge(home, node, "", { ...made.edge, attributes: record });
    else this.#keys.putAttributes(node, home, record);
  }

  setxattr(node: NodeId, name: string, value: Uint8Array | undefined, time: Time): void {
    const home = (this.#keys.created(node) ?? this.#keys.lookUp(node))?.home;
    if (!home) return;
    this.#keys.put(home, node, "x:" + name, packXattr({ stamp: this.#keys.stamp(), value }, node));
    this.setattr(node, {}, time);
  }

  content(node: NodeId, content: Content, from?: readonly VersionId[]): void {
    const made = this.#keys.created(node);
    if (from !== undefined) this.#keys.updateIndexFor(node);
    const known = made ?? this.#keys.lookUp(node);
    if (!known) return;
    const { home } = known;
    // A node that this batch created or has already written has no sibling versions left to keep.
    const isAlone = made !== undefined || known.isWritten;
    const overwritten = isAlone ? [] : this.#overwritten(node, from);
    for (const version of overwritten) this.#keys.putLost(home, node, version);
    if (content.text && !isAlone) known.bases = this.#basesOf(node);
    known.isWritten = true;
    const bases = content.text ? known.bases : undefined;
    this.#keys.put(home, node, "c", packVersion({ ...content, stamp: this.#keys.stamp(), bases }, node));
  }

  /**
   * Copies another file's contents to `node`, with the attributes that differ. `text` says whether the
   * contents may merge.
   */
  copyFrom(node: NodeId, from: File, text: boolean, time: Time): void {
    const row = this.#keys.index.node(node);
    if (!row?.attributes || !from.attributes) return;
    const { mode, uid, gid, atime, mtime } = from.attributes;
    const { size, descriptor } = from.content ?? { size: 0, descriptor: new Uint8Array() };
    const written = from.content?.mtime ?? mtime;
    this.content(node, { size, descriptor, mtime: written, text });
    for (const name of new Set([...row.xattrs.keys(), ...from.xattrs.keys()])) {
      const value = row.xattrs.get(name);
      const next = from.xattrs.get(name);
      if (value && next && compareBytes(value, next) === 0) continue;
      this.setxattr(node, name, next, time);
    }
    const before = row.attributes;
    this.setattr(node, {
      mode: mode === before.mode ? undefined : mode,
      uid: uid === before.uid ? undefined : uid,
      gid: gid === before.gid ? undefined : gid,
      atime: compareTimes(atime, before.atime) === 0 ? undefined : atime,
      mtime: compareTimes(mtime, written) === 0 ? undefined : mtime,
    }, time);
  }

  keepMerged(node: NodeId): void {
    const { attributes, content, nlink = 0 } = this.#keys.index.node(node) ?? {};
    const { versions } = this.#keys.factsOf(node);
    if (!attributes || !content || nlink === 0 || versions.length < 2) return;
    const losers = this.#losersOf(node);
    if (versions.some(({ stamp }) => losers.has(versionId(stamp)))) return;
    const { size, descriptor } = content;
    const { mtime, ctime } = attributes;
    this.content(node, { size, descriptor, mtime, text: true });
    if (compareTimes(mtime, ctime) !== 0) this.setattr(node, {}, ctime);
  }

  /**
   * The versions that a write would overwrite although its writer did not build on them. They must survive as
   * conflict files.
   */
  #overwritten(node: NodeId, from: readonly VersionId[] | undefined): Version[] {
    const facts = this.#keys.factsOf(node);
    const losers = this.#losersOf(node);
    const saved = this.#savedElsewhere(facts);
    return facts.versions.filter((version) => {
      const id = versionId(version.stamp);
      return losers.has(id) || saved.includes(version) || from !== undefined && !from.includes(id);
    });
  }

  /**
   * For a file that was saved over another by a rename, and then revived by a concurrent write: the saved
   * versions, which only the other file shows. If a write dropped them, this file would seem to build on
   * them, and would supersede and hide the other file.
   */
  #savedElsewhere(facts: Facts): Version[] {
    const revived = this.#keys.index.edges(facts.node).find((row) =>
      row.removed && row.alive && !row.version
    );
    const saved = revived && facts.places.get(revived.slot)?.[0].removed?.saved;
    return saved ? versionsByRemoval(facts).gone.filter((version) => isSameContent(version, saved)) : [];
  }

  /** The versions that are shown as conflict files. */
  #losersOf(node: NodeId): Set<VersionId> {
    return new Set(
      this.#keys.index.edges(node).flatMap(({ version }) => version ? [versionId(version.stamp)] : []),
    );
  }

  /**
   * The ancestors for a text that is about to be written. Skips a version that no other replica can have
   * seen, since it can never be a common base.
   */
  #basesOf(node: NodeId): readonly Base[] {
    const losers = this.#losersOf(node);
    // A conflict file is not an ancestor of the new text.
    const versions = this.#keys.factsOf(node).versions.filter(({ stamp }) => !losers.has(versionId(stamp)));
    const [version] = versions;
    if (version === undefined) return [];
    const isOwn = version.stamp.author === this.#keys.author && version.stamp.at > this.#shared();
    if (versions.length === 1 && isOwn) return version.bases ?? [];
    return basesAfter(versions, this.#keys.index.node(node)?.content ?? version);
  }
}
