import {
  type Attributes,
  type Content,
  directoryOf,
  type DocId,
  type Dot,
  type Facts,
  type Key,
  type NodeId,
  packValue,
  parseKey,
  type Put,
  type Time,
  unpackValue,
  type VersionId,
} from "../../entries/mod.ts";
import { KeyWriter, type KeyWriterOptions } from "./key_writer.ts";
import { NameWriter } from "./name_writer.ts";
import { type At, NodeWriter } from "./node_writer.ts";
import type { Changes } from "./open_batch.ts";
import {
  type Choice,
  isOverruled,
  isRemoved,
  keepContents,
  markMovedAway,
  threatenedChoices,
} from "./overruled_choices.ts";
import { type SaveOptions, SaveWriter } from "./save_writer.ts";
import { trimmed } from "./trim.ts";
import type { Updated } from "../view.ts";

export interface WriterOptions extends KeyWriterOptions {
  /** Returns an unused id. */
  newNode(): NodeId;
  /** Without this option, a save by rename is an ordinary rename. */
  readonly saves?: SaveOptions;
  /**
   * Returns the Lamport time up to which this author's writes may be on other replicas, or 0 if there are no
   * others.
   */
  readonly shared?: () => number;
}

/** The result of a committed batch. */
export interface Batch {
  /** The contents of this author's new records, in order. */
  readonly records: readonly Changes[];
  /** The changes to the shown tree. */
  readonly updates: readonly Updated[];
}

/** Another replica's record, already validated. */
export interface Incoming extends Dot {
  /**
   * Whether another author's write is in this record's causal past. The author's own earlier writes always
   * are.
   */
  readonly hasSeen: (dot: Dot) => boolean;
  readonly changes: ReadonlyMap<DocId, readonly Put[]>;
}

export interface Received {
  readonly documents: ReadonlySet<DocId>;
  readonly updated: Updated;
}

/**
 * Applies local operations and other replicas' records to the tree. Operations go into the documents at once
 * and form one batch until `commit`, which makes one change for each document and updates the index. An
 * operation never fails because of a concurrent change, even if its target was moved or removed.
 */
export class TreeWriter {
  readonly #keys: KeyWriter;
  readonly #nodes: NodeWriter;
  readonly #names: NameWriter;
  readonly #saves: SaveWriter | undefined;

  constructor(options: WriterOptions) {
    this.#keys = new KeyWriter(options);
    this.#nodes = new NodeWriter(this.#keys, () => options.shared?.() ?? 0);
    this.#names = new NameWriter(this.#keys, this.#nodes, () => options.newNode());
    const { saves } = options;
    if (saves) this.#saves = new SaveWriter(this.#keys, this.#nodes, this.#names, saves, options.newNode);
  }

  /** The Lamport clock: the highest time used or seen. */
  get clock(): number {
    return this.#keys.clock;
  }

  /** Later writes get higher times than `at`. Other replicas bound the jump (`clockMax`). */
  advanceClock(at: number): void {
    this.#keys.advanceClock(at);
  }

  /** Creates the root directory, once in a volume's life. Clones receive it with everything else. */
  createRoot(attributes: Attributes): void {
    this.#nodes.createRoot(attributes);
  }

  create(at: At, attributes: Attributes, content?: Content): void {
    this.#nodes.create(at, attributes, content);
    if (content) this.#saves?.finishBackupSave(at.node, attributes.ctime);
  }

  /** Adds a hard link. A revived file also keeps the name that it was revived under. */
  link(at: At, time: Time): void {
    this.#names.link(at, time);
    this.#saves?.noteLink(at, time);
  }

  /**
   * Removes a name. Removing a directory removes its aliases, and removing a conflict file resolves its
   * version.
   */
  unlink(at: At, time: Time): void {
    if (!this.#saves?.unlink(at, time)) this.#names.unlink(at, time);
  }

  /**
   * Moves a name. A moved conflict file becomes an independent file, and a removed node is restored. `over`
   * is the node that has the target name and loses it. In a save by rename, `over` survives with the moved
   * file's contents, so that concurrent changes to it merge with them.
   */
  rename(at: At, to: { readonly parent: NodeId; readonly name: string }, time: Time, over?: NodeId): void {
    const there = over === undefined ? undefined : { node: over, parent: to.parent, name: to.name };
    if (there && this.#saves?.replace(at, there, time)) return;
    this.#saves?.noteMove(at, to, time);
    if (there) this.#names.unlink(there, time);
    this.#names.rename(at, to, time);
    this.#saves?.finishBackupSave(at.node, time);
  }

  /** See `NameWriter.confirm`. */
  confirm(name: Pick<At, "parent" | "name">, time: Time): NodeId | undefined {
    return this.#names.confirm(name, time);
  }

  /** Call after a move that has left a file's conflict files behind. Their removal can no longer confirm it. */
  markMovedAway(node: NodeId): void {
    markMovedAway(this.#keys, node);
  }

  /** Brings back the choices that `receive` has found overruled. */
  keepChoices(choices: readonly Choice[], time: Time): void {
    for (const choice of choices) {
      if (isRemoved(this.#keys, choice.node)) this.#names.undoRemoval(choice.node, time);
      keepContents(this.#keys, choice);
    }
  }

  /** See `NameWriter.passingOn`. */
  passingNamesOn(act: () => void): void {
    this.#names.passingOn(act);
  }

  factsOf(node: NodeId): Facts {
    return this.#keys.factsOf(node);
  }

  setattr(
    node: NodeId,
    change: Partial<Pick<Attributes, "mode" | "uid" | "gid" | "atime" | "mtime">>,
    time: Time,
  ): void {
    this.#nodes.setattr(node, change, time);
  }

  /**
   * Writes a new version of a file. `from` lists the versions that the writer built on; by default, all that
   * the index shows. Any other sibling, and every losing version, stays as a conflict file.
   */
  content(node: NodeId, content: Content, from?: readonly VersionId[]): void {
    const written = this.#saves?.finishBackupSave(node, content.mtime) ?? node;
    const losers = this.#names.removeDuplicates(written, content.mtime);
    this.#nodes.content(written, content, from);
    this.#names.confirmIfTaken(losers, content.mtime);
  }

  /** Sets an extended attribute, or without a value removes it. */
  setxattr(node: NodeId, name: string, value: Uint8Array | undefined, time: Time): void {
    this.#names.removeDuplicates(node, time);
    this.#nodes.setxattr(node, name, value, time);
  }

  /** Stores the result of a text merge as a version. Does nothing for a file that is not merged. */
  keepMerged(node: NodeId): void {
    this.#keys.updateIndex();
    this.#nodes.keepMerged(node);
  }

  /** Ends the batch. */
  commit(): Batch {
    return this.#keys.commit();
  }

  /**
   * Applies other replicas' records, which must come in causal order and only once each. A put replaces the
   * values in its causal past, and concurrent values stay as its siblings.
   */
  receive(incoming: readonly Incoming[]): Received & { readonly overruled: readonly Choice[] } {
    if (!this.#keys.isEmpty) throw new Error("A batch is open: commit it before receiving");
    this.#keys.updateIndex();
    const { documents } = this.#keys;
    const changed = new Set<DocId>();
    const threatened = threatenedChoices(this.#keys, incoming);
    for (const record of incoming) {
      const { author, number, hasSeen, changes } = record;
      for (const [id, puts] of changes) {
        const document = documents.get(id) ?? documents.create(id);
        changed.add(id);
        for (const { key, payload } of puts) {
          const node = parseKey(key)?.node ?? directoryOf(id);
          const stays = (value: Uint8Array) => {
            const { dot } = unpackValue(value, node);
            return dot.author !== author && !hasSeen(dot);
          };
          const before = document.get(key);
          const values = before.length > 0 ? before.filter(stays) : [];
          if (payload) values.push(packValue(payload, node, { author, number }));
          document.set(key, values);
          this.#keys.markDirty(id, key);
        }
      }
    }
    const updated = this.#keys.commitReceived(changed);
    return {
      documents: changed,
      updated,
      overruled: threatened.filter((choice) => isOverruled(this.#keys, choice)),
    };
  }

  /** Writes existing payloads again, as new writes of this batch. */
  putAgain(puts: Iterable<readonly [DocId, Key, Uint8Array]>): void {
    for (const [doc, key, payload] of puts) {
      this.#keys.set(doc, key, payload, parseKey(key)?.node ?? directoryOf(doc));
    }
  }

  /** Replaces the values of keys, dots included, with those from another state of the same volume. */
  adopt(values: Iterable<readonly [DocId, Key, readonly Uint8Array[]]>): Received {
    if (!this.#keys.isEmpty) throw new Error("A batch is open: commit it before adopting");
    this.#keys.updateIndex();
    const { documents } = this.#keys;
    const changed = new Set<DocId>();
    for (const [id, key, all] of values) {
      (documents.get(id) ?? documents.create(id)).set(key, [...all]);
      changed.add(id);
      this.#keys.markDirty(id, key);
    }
    return { documents: changed, updated: this.#keys.commitReceived(changed) };
  }

  /**
   * Deletes a document's tombstones and dead entries as part of the batch, so the deletions replicate.
   * `isStable` says whether every replica has all records of a document; other documents are left alone.
   * `onWait` is called when an entry stays only until another document is trimmed.
   */
  trim(id: DocId, isStable: (id: DocId) => boolean, onWait: () => void = () => {}): void {
    this.#keys.updateIndex();
    const { documents, index } = this.#keys;
    const document = documents.get(id);
    if (document === undefined) return;
    const other = (id: DocId) => documents.get(id);
    for (const { key, node, payload } of [...trimmed(document, other, index, isStable, onWait)]) {
      this.#keys.set(id, key, payload, node ?? directoryOf(id));
    }
  }

  /** Skips a record number, which a record without changes has used. Call it between batches. */
  passRecord(): void {
    this.#keys.passRecord();
  }

  /** Recomputes nodes whose text merge was waiting for contents that have now arrived. */
  refresh(nodes: Iterable<NodeId>): Updated {
    return this.#keys.refresh(nodes);
  }
}
