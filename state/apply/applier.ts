import { Buffer } from "node:buffer";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { Timestamp } from "../../9p/mod.ts";
import type {
  Create,
  CreateFile,
  Link,
  Logged,
  Operation,
  Rename,
  Restore,
  SetAttributes,
  Span,
  Unlink,
} from "../operation/mod.ts";
import { type IndexWriter, isDirectory, isHot, newNode, type NodeRow, PAGE_BYTES_MIN } from "../store/mod.ts";
import type { DocumentManager } from "../directories/mod.ts";
import type { UnsettledWrites } from "./unsettled_writes.ts";

const NAME_BYTES_MAX = 255;
const MONTH_SEC = 30 * 24 * 3600;

export interface ApplierOptions {
  readonly index: IndexWriter;
  readonly unsettled: UnsettledWrites;
  readonly documents: DocumentManager;
  /** Builds a file's new content from its last version and the writes since then, in order. */
  readonly contents: (base: NodeRow, spans: readonly Span[]) => { content: Uint8Array | null; size: number };
  /** A file's first bytes; undefined if they are not on this replica. */
  readonly headOf: (file: NodeRow) => Uint8Array | undefined;
  /** Whether writes may stay in the log after this error has prevented settling them. */
  readonly mayStayInLog: (thrown: unknown) => boolean;
  /** Called for damage that was found and could not be repaired. */
  readonly onDamage: (reason: string) => void;
  /** Expands a restore into ordinary operations, and applies them. */
  readonly restore: (operation: Restore, logged: Logged) => void;
}

/**
 * Applies operations to the documents and to the index. Operations were validated before they were logged, so
 * none is refused here. One that does not apply, such as the removal of a missing name, is ignored.
 */
export class Applier {
  constructor(readonly options: ApplierOptions) {}

  /**
   * Applies one operation. A write is only noted here, and stored when its file is settled. `lost` says why
   * the bytes of a new file cannot be read.
   */
  apply(operation: Operation, logged: Logged, lost?: string): void {
    const { index, unsettled, documents } = this.options;
    if (operation.kind === "create" || operation.kind === "file" || operation.kind === "link") {
      this.#freeName(operation, logged);
    }
    documents.apply(operation);
    switch (operation.kind) {
      case "create":
        return this.#create(operation, logged);
      case "file":
        this.#create(operation, logged);
        unsettled.note(operation, logged, lost);
        return this.settle(operation.ino);
      case "link": {
        const { ino, parent, eid, name } = operation;
        const row = index.change(ino);
        if (row === undefined) return;
        row.ctime = operation.time;
        if (row.nlink === 0) index.removeOrphan(ino);
        index.addEdge(parent, { eid, name, ino });
        return this.#nameAdded(parent, row, operation, logged);
      }
      case "unlink":
        return this.#unlink(operation.parent, operation.name, operation, logged);
      case "rename":
        return this.#rename(operation, logged);
      case "attributes":
        unsettled.note(operation, logged);
        return this.#attributes(operation);
      case "write":
      case "chunks":
        return unsettled.note(operation, logged);
      case "settle":
        return this.settle(operation.ino);
      case "forget":
        return this.forget(operation.ino);
      case "xattr": {
        const row = index.change(operation.ino);
        if (row === undefined) return;
        row.ctime = operation.time;
        return index.setXattr(operation.ino, operation.name, operation.value);
      }
      case "snapshot":
        // The main isolate has logged a `settle` for every written file before this operation.
        index.addSnapshot(operation.name, operation.time.sec, operation.by);
        return;
      case "unsnapshot":
        return index.removeSnapshot(operation.name);
      case "restore":
        return this.options.restore(operation, logged);
      case "receive":
        return;
    }
  }

  /** Gives a file a content that is already stored, as a new version. */
  replace(ino: number, { content, size }: NodeRow, number: number, by: string): void {
    const row = this.options.index.changeVersion(ino);
    if (row === undefined) return;
    // Writes that could not be settled are discarded together with the old content.
    this.options.unsettled.take(ino);
    Object.assign(row, { content, size, version: number, muid: by, author: this.options.documents.author });
    this.options.documents.version(ino);
  }

  /**
   * Turns a file's logged writes into a new version. If the previous content is damaged, or too large to
   * change, the writes stay in the log until the next attempt. By then the file may have been overwritten
   * completely.
   */
  settle(ino: number): void {
    const { index, unsettled } = this.options;
    const change = unsettled.take(ino);
    if (change === undefined) return;
    let made: { content: Uint8Array | null; size: number };
    try {
      const base = index.node(ino);
      if (base === undefined) return;
      made = this.options.contents(base, change.spans);
    } catch (thrown) {
      // After an SQLite error, the transaction may already be rolled back.
      if (!(thrown instanceof NineError)) throw thrown;
      const isBaseUnusable = errnoOf(thrown) === Errno.EIO || errnoOf(thrown) === Errno.EFBIG;
      if (!isBaseUnusable && !this.options.mayStayInLog(thrown)) throw thrown;
      unsettled.leave(ino, change);
      if (change.failure === reasonOf(thrown)) return;
      change.failure = reasonOf(thrown);
      return this.options.onDamage(`The data written to file ${ino} stays in the log: ${change.failure}`);
    }
    const row = index.changeVersion(ino)!;
    row.content = made.content;
    row.size = made.size;
    row.version = change.version;
    row.muid = change.by;
    row.author = this.options.documents.author;
    if (change.time !== undefined) {
      row.mtime = change.time;
      // Keep a later ctime, from a link or an attribute change after the write. But a ctime that is over a
      // month later was set before the write, by a clock that was ahead.
      const isAhead = row.ctime.sec > change.time.sec + MONTH_SEC;
      row.ctime = isAhead ? change.time : laterOf(row.ctime, change.time);
    }
    this.options.documents.version(ino);
    this.#renewJournal(row);
  }

  /**
   * Records an SQLite database's hot rollback journal again with each version. A program on another replica may have
   * rolled an earlier version back, and removed the journal. Only a write revives it there.
   */
  #renewJournal({ ino, size }: NodeRow): void {
    if (size === 0 || size % PAGE_BYTES_MIN !== 0) return;
    const { index, unsettled, documents, headOf } = this.options;
    const at = index.edgeTo(ino);
    const beside = at && index.edge(at.parent, `${at.name}-journal`);
    const journal = beside && index.node(beside.ino);
    if (journal?.author !== documents.author || !isHot(headOf(journal) ?? new Uint8Array())) return;
    if (!unsettled.inos.includes(journal.ino)) documents.version(journal.ino);
  }

  /** Deletes an orphan once no client has it open. A file that has a name stays. */
  forget(ino: number): void {
    const { index, unsettled } = this.options;
    if ((index.node(ino)?.nlink ?? 1) > 0) return;
    unsettled.take(ino);
    index.removeNode(ino);
  }

  /**
   * Frees a name that is unexpectedly taken, because the operation that removed it was lost to damage in the
   * log. The old file is kept under another name.
   */
  #freeName({ parent, name, by, time }: Create | CreateFile | Link, logged: Logged): void {
    const { index, onDamage } = this.options;
    const before = index.edge(parent, name);
    if (before === undefined) return;
    const { ino } = before;
    const toName = asideName(name, ino);
    onDamage(
      `The operation that removed or renamed ${JSON.stringify(name)} is lost: the file is now named ${
        JSON.stringify(toName)
      }`,
    );
    const fields = { parent, name, toParent: parent, toName, eid: index.nextEid(), held: false };
    this.apply({ kind: "rename", ino, ...fields, by, time }, logged);
  }

  #create(operation: Create | CreateFile, { number }: Logged): void {
    const { index, documents } = this.options;
    const { ino, parent, eid, name, time } = operation;
    const row = newNode(operation, time, number);
    row.author = documents.author;
    if (operation.kind === "file") {
      row.atime = operation.atime;
      row.mtime = operation.mtime;
    }
    index.addNode(row, documents.idOf(ino));
    index.addEdge(parent, { eid, name, ino });
    this.#nameAdded(parent, row, operation, { number });
  }

  #unlink(parent: number, name: string, operation: Unlink | Rename, logged: Logged): void {
    const { index, unsettled } = this.options;
    const edge = index.edge(parent, name);
    if (edge === undefined) return;
    index.removeEdge(parent, edge);
    const row = index.change(edge.ino);
    if (row === undefined) return;
    row.ctime = operation.time;
    this.#nameRemoved(parent, row, operation, logged);
    if (row.nlink > 0) return;
    if (operation.held) return index.addOrphan(edge.ino);
    unsettled.take(edge.ino);
    index.removeNode(edge.ino);
  }

  #rename(operation: Rename, logged: Logged): void {
    const { index } = this.options;
    const { ino, parent, name, toParent, toName, eid, time } = operation;
    const edge = index.edge(parent, name);
    const row = index.change(ino);
    if (edge === undefined || edge.ino !== ino || row === undefined) return;
    this.#unlink(toParent, toName, operation, logged);
    index.removeEdge(parent, edge);
    this.#nameRemoved(parent, row, operation, logged);
    index.addEdge(toParent, { eid, name: toName, ino });
    this.#nameAdded(toParent, row, operation, logged);
    row.ctime = time;
  }

  #attributes({ ino, mode, uid, gid, flags, atime, mtime, time }: SetAttributes): void {
    const row = this.options.index.change(ino);
    if (row !== undefined) Object.assign(row, { mode, uid, gid, flags, atime, mtime, ctime: time });
  }

  #nameAdded(parent: number, row: NodeRow, by: Operation, { number }: Pick<Logged, "number">): void {
    row.nlink++;
    this.#updateDirectory(parent, 1, row, by, number);
  }

  #nameRemoved(parent: number, row: NodeRow, by: Operation, { number }: Logged): void {
    row.nlink--;
    this.#updateDirectory(parent, -1, row, by, number);
  }

  /** Updates a directory's counts and times after it has gained or lost a name of the file `row`. */
  #updateDirectory(
    parent: number,
    names: number,
    row: NodeRow,
    { by, time }: Operation,
    number: number,
  ): void {
    const dir = this.options.index.change(parent);
    if (dir === undefined) return;
    dir.size += names;
    if (isDirectory(row)) dir.folders += names;
    dir.version = number;
    dir.muid = by;
    dir.mtime = dir.ctime = time;
  }
}

/** The name for a displaced file, such as `notes.txt.lost-42`. The inode number makes it unique. */
function asideName(name: string, ino: number): string {
  const mark = `.lost-${ino}`;
  let kept = name;
  while (Buffer.byteLength(kept) + mark.length > NAME_BYTES_MAX) kept = [...kept].slice(0, -1).join("");
  return kept + mark;
}

function laterOf(a: Timestamp, b: Timestamp): Timestamp {
  return a.sec > b.sec || a.sec === b.sec && a.nsec > b.nsec ? a : b;
}
