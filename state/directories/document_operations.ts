import type { Timestamp } from "../../9p/mod.ts";
import type { Create, CreateFile, Link, Operation, Rename, SetAttributes } from "../operation/mod.ts";
import {
  type IndexWriter,
  type NodeRow,
  ROOT_INO,
  sameTime,
  splitCompanion,
  type SqliteTreeIndex,
} from "../store/mod.ts";
import {
  type At,
  type Author,
  conflictNameRange,
  type EdgeRow,
  lostName,
  type NodeId,
  nodeId,
  ROOT,
  type TreeWriter,
  versionId,
} from "../tree/mod.ts";
import { attributesOf, FLAGS_XATTR } from "./attributes.ts";
import { type FileRef, orphanId, parseFileId } from "./file_id.ts";
import type { TextMerger } from "../contents/mod.ts";
import type { AffectedNodes } from "./affected_nodes.ts";

export interface DocumentOperationsOptions {
  readonly author: Author;
  readonly index: IndexWriter;
  readonly tree: SqliteTreeIndex;
  readonly writer: TreeWriter;
  /** Collects the nodes that operations affect. */
  readonly affected: AffectedNodes;
  readonly texts: TextMerger;
  /** The node that the writer created last. */
  lastNode(): NodeId;
  /** Returns an unused id. */
  newNode(): NodeId;
}

/**
 * Applies logged operations to the documents, translating the index's inode numbers to the tree's node ids.
 */
export class DocumentOperations {
  /** Set while this replica tidies up after a merge, which is no choice of a user. */
  isRepairing = false;
  readonly #options: DocumentOperationsOptions;

  constructor(options: DocumentOperationsOptions) {
    this.#options = options;
  }

  /** Call before the operation is applied to the index. */
  apply(operation: Operation): void {
    const { index, writer, affected } = this.#options;
    switch (operation.kind) {
      case "create":
      case "file":
        return this.#create(operation);
      case "link": {
        const { ino, parent: parentIno, name, time } = operation;
        const row = index.node(ino);
        if (row?.nlink === 0) return this.#attach(row, operation);
        const node = this.#writableId(ino, time);
        const parent = this.#id(parentIno);
        if (!node || !parent) return;
        affected.addedName(node, parent, name);
        return writer.link({ node, parent, name }, time);
      }
      case "unlink":
        return this.#resolving(
          operation,
          () => this.#unlink(operation.parent, operation.name, operation.time, operation.ino),
        );
      case "rename":
        // Under another conflict name, the file is still undecided.
        if (lostName(operation.toName) !== undefined) return this.#rename(operation);
        return this.#resolving(operation, () => this.#rename(operation));
      case "attributes":
        return this.#attributes(operation);
      case "xattr": {
        const node = this.#writableId(operation.ino, operation.time);
        if (node) writer.setxattr(node, operation.name, operation.value?.slice(), operation.time);
        return;
      }
    }
  }

  /** Call after the index has the file's new version. */
  version(ino: number): void {
    const { index, writer, texts } = this.#options;
    const row = index.node(ino);
    // An unlinked file exists only for the programs that hold it open, and does not replicate.
    if (row === undefined || row.nlink === 0) return;
    const node = this.#writableId(ino, row.ctime);
    if (node === undefined) return;
    const { size, mtime, content } = row;
    const descriptor = content ?? new Uint8Array(0);
    writer.content(node, { size, mtime, descriptor, text: texts.isText(row) });
    // A version carries its mtime. A differing ctime comes from a later change, even one that set the mtime
    // back.
    if (!sameTime(row.ctime, mtime)) writer.setattr(this.#id(ino) ?? node, {}, row.ctime);
  }

  /** Whether a file may merge as text under this name. */
  isText(node: NodeId, { parent, name }: Pick<At, "parent" | "name">): boolean {
    const { index, texts } = this.#options;
    const ino = index.inoOf(node);
    const folder = parent === ROOT ? ROOT_INO : index.inoOf(parent);
    const row = ino === undefined ? undefined : index.node(ino);
    return row !== undefined && folder !== undefined && texts.isTextAs(row, folder, name);
  }

  /**
   * After a save by rename, the new file keeps its inode number and takes the old file's node id. Programs
   * that hold the old file keep it, as with any unlinked file.
   */
  goesOn(node: NodeId, as: NodeId): void {
    const { index, affected } = this.#options;
    const ino = index.inoOf(node);
    const before = index.inoOf(as);
    if (before !== undefined) index.setId(before, orphanId(as, before));
    if (ino !== undefined) index.setId(ino, as);
    affected.compare(node);
    affected.compare(as);
  }

  #create(operation: Create | CreateFile): void {
    const { author, writer, affected } = this.#options;
    const { ino, parent: parentIno, name, mode, uid, gid, flags, rdev, target, time } = operation;
    const parent = this.#id(parentIno);
    if (!parent) return;
    const node = nodeId(author, ino);
    affected.addedName(node, parent, name);
    const { atime, mtime } = operation.kind === "file" ? operation : { atime: time, mtime: time };
    writer.create(
      { node, parent, name },
      attributesOf({ mode, uid, gid, rdev, target, atime, mtime, ctime: time }),
    );
    if (flags !== 0) writer.setxattr(node, FLAGS_XATTR, new Uint8Array([flags]), time);
  }

  /** Links an open file that has no name. Other replicas see a new file. */
  #attach(row: NodeRow, { parent: parentIno, name, time }: Link): void {
    const { index, writer, affected, texts, newNode } = this.#options;
    const { ino, size, mtime, content, flags } = row;
    const parent = this.#id(parentIno);
    if (!parent) return;
    const node = newNode();
    index.setId(ino, node);
    affected.addedName(node, parent, name);
    affected.compare(node);
    const text = texts.isTextAs(row, parentIno, name);
    const version = { size, mtime, descriptor: content ?? new Uint8Array(0), text };
    writer.create({ node, parent, name }, attributesOf({ ...row, ctime: time }), version);
    const xattrs = index.xattrs(ino);
    if (flags !== 0) xattrs.set(FLAGS_XATTR, new Uint8Array([flags]));
    for (const [key, value] of xattrs) writer.setxattr(this.#id(ino) ?? node, key, value, time);
    writer.setattr(this.#id(ino) ?? node, {}, time);
  }

  /** Runs `act`, which takes a name away. If that is a conflict name, the user has chosen the file that has the original name afterwards. */
  #resolving(
    { parent: parentIno, name, time }: Pick<Rename, "parent" | "name" | "time">,
    act: () => void,
  ): void {
    const { tree, writer, affected } = this.#options;
    const lost = this.isRepairing ? undefined : lostName(name);
    const parent = lost === undefined ? undefined : this.#id(parentIno);
    // An SQLite journal must never outlast its removal.
    if (lost === undefined || !parent || splitCompanion(lost).suffix !== "") return act();
    writer.refresh([]);
    // A long name is cut in its conflict name.
    const original = tree.conflicts(parent).find(({ shown }) => shown?.name === name)?.name ?? lost;
    act();
    const chosen = writer.confirm({ parent, name: original }, time);
    if (chosen === undefined) return;
    affected.compare(chosen);
    affected.compare(parent);
  }

  /**
   * `ino` is the file that had the name when the unlink was requested. A conflict file may have another name
   * by now.
   */
  #unlink(parentIno: number, name: string, time: Timestamp, ino?: number): void {
    const { index, writer, affected } = this.#options;
    const edge = index.edge(parentIno, name);
    const conflict = this.#conflict(ino ?? edge?.ino);
    const parent = this.#id(parentIno);
    const node = edge && this.#id(edge.ino);
    // The conflict file may have moved away with its file, which the index does not show yet.
    if (conflict && parent) affected.compare(parent);
    if (conflict) return this.#resolve(conflict, time);
    if (!parent || !node) return;
    affected.removedName(node, parent, name);
    writer.unlink({ node, parent, name }, time);
  }

  #rename({ ino, parent: from, name, toParent, toName, time }: Rename): void {
    const { index, writer, affected } = this.#options;
    const parent = this.#id(from);
    const to = this.#id(toParent);
    const conflict = this.#conflict(ino);
    if (!parent || !to || !conflict && index.edge(from, name)?.ino !== ino) return;
    const there = index.edge(toParent, toName)?.ino;
    const over = there === undefined ? undefined : this.#id(there);
    if (conflict || there !== undefined && over === undefined) this.#unlink(toParent, toName, time);
    if (conflict) {
      affected.compare(parent);
      this.#promoteConflictFile(ino, conflict, time, { parent: to, name: toName });
      return;
    }
    const node = this.#id(ino);
    if (!node) return;
    if (over) affected.removedName(over, to, toName);
    affected.removedName(node, parent, name);
    affected.addedName(node, to, toName);
    writer.rename({ node, parent, name }, { parent: to, name: toName }, time, over);
    if (this.#leavesConflictFiles(node, from, name)) writer.markMovedAway(this.#id(ino) ?? node);
  }

  /** A losing version follows its file, but a file that has lost the name stays where it is. */
  #leavesConflictFiles(node: NodeId, parentIno: number, name: string): boolean {
    const { index, tree } = this.#options;
    if (this.isRepairing || splitCompanion(name).suffix !== "") return false;
    return index.namesBetween(parentIno, ...conflictNameRange(name)).some((other) =>
      lostName(other.name) !== undefined && !this.#conflict(other.ino)
    ) && tree.node(node)?.attributes?.kind !== "directory";
  }

  #attributes({ ino, mode, uid, gid, flags, atime, mtime, time }: SetAttributes): void {
    const { index, writer } = this.#options;
    const row = index.node(ino);
    if (row === undefined || row.nlink === 0) return;
    const node = this.#writableId(ino, time);
    if (node === undefined) return;
    writer.setattr(node, {
      mode: mode !== row.mode ? mode & 0o7777 : undefined,
      uid: uid !== row.uid ? uid : undefined,
      gid: gid !== row.gid ? gid : undefined,
      atime: sameTime(atime, row.atime) ? undefined : atime,
      mtime: sameTime(mtime, row.mtime) ? undefined : mtime,
    }, time);
    if (flags !== row.flags) {
      writer.setxattr(node, FLAGS_XATTR, flags === 0 ? undefined : new Uint8Array([flags]), time);
    }
  }

  /** A file's node id; undefined for a conflict file. */
  #id(ino: number): NodeId | undefined {
    if (ino === ROOT_INO) return ROOT;
    const ref = this.#refOf(ino);
    return ref?.version === undefined ? ref?.node : undefined;
  }

  #refOf(ino: number): FileRef | undefined {
    const id = this.#options.index.id(ino);
    return id === undefined ? undefined : parseFileId(id);
  }

  #conflict(ino: number | undefined): FileRef | undefined {
    const ref = ino === undefined ? undefined : this.#refOf(ino);
    return ref?.version === undefined ? undefined : ref;
  }

  /** The node to change for a file. A conflict file first becomes an independent file. */
  #writableId(ino: number, time: Timestamp): NodeId | undefined {
    const conflict = this.#conflict(ino);
    if (!conflict) return this.#id(ino);
    return (this.#options.index.node(ino)?.nlink ?? 0) > 0
      ? this.#promoteConflictFile(ino, conflict, time)
      : undefined;
  }

  /** Where a conflict file is shown now, since this batch may have moved it. */
  #shown({ node, version }: FileRef): EdgeRow["shown"] {
    const { writer, tree } = this.#options;
    writer.refresh([]);
    return tree.edges(node).find((row) => row.version && versionId(row.version.stamp) === version)?.shown;
  }

  #resolve(conflict: FileRef, time: Timestamp): void {
    const shown = this.#shown(conflict);
    if (!shown) return;
    this.#options.writer.unlink({ node: conflict.node, ...shown }, time);
    this.#options.affected.compare(shown.parent);
  }

  /** Turns a conflict file into an independent file, in place or at `to`. It keeps its inode number. */
  #promoteConflictFile(
    ino: number,
    conflict: FileRef,
    time: Timestamp,
    to?: EdgeRow["shown"],
  ): NodeId | undefined {
    const { index, tree, writer, affected, lastNode } = this.#options;
    const shown = this.#shown(conflict);
    if (!shown) return undefined;
    const { node } = conflict;
    const xattrs = tree.node(node)?.xattrs;
    writer.rename({ node, ...shown }, to ?? shown, time);
    const own = lastNode();
    for (const [name, value] of xattrs ?? []) writer.setxattr(own, name, value, time);
    index.setId(ino, own);
    affected.compare(shown.parent);
    return own;
  }
}
