import { NineError, type Principal, type Timestamp } from "../../../9p/mod.ts";
import type { Fields, LeftFile, Logged, Operation } from "../../../state/operation/mod.ts";
import { wallTime } from "../../../lib/time/wall_clock.ts";
import { ROOT_INO } from "../../../state/store/mod.ts";
import { Inode } from "./inode.ts";
import { OpenFiles } from "./open_files.ts";
import { Dentries, type Dentry } from "./dentry.ts";
import { reload } from "./reload.ts";
import type { VolumeStore } from "../store.ts";
import type { Usage } from "./usage.ts";
import { bytesOf } from "../../../state/ingest/mod.ts";

export interface VolumeOptions {
  /** The volume's name, which a file's history reports. */
  readonly name?: string;
  readonly clock?: () => Timestamp;
  /** When a change becomes durable without fsync. With `clunk`, before the close of its file returns. */
  readonly durable?: "clunk";
  /** The most unheld dentries that are cached. The default is 32,768. */
  readonly placesMax?: number;
  /**
   * A file is settled once this many bytes were logged after its first unsettled write, because the log is
   * kept from there on. The default is 256 MiB.
   */
  readonly heldBytesMax?: number;
  readonly usage?: Usage;
}

const HELD_BYTES_MAX = 256 * 1024 * 1024;
/** The approximate size of a log record without a write's data. */
const RECORD_BYTES = 64;
const DEPTH_MAX = 10_000;

/** The tree that serves each store. */
export const trees = new WeakMap<VolumeStore, VolumeTree>();

type Kind = Operation["kind"];

/** A change that the index does not have yet, with the number of its operation. */
interface Pending {
  readonly number: number;
  readonly dentry: Dentry;
  /** A name that was removed from the directory `dentry`. */
  readonly gone?: string;
  /** The name of a changed extended attribute. */
  readonly xattr?: string;
  /** Whether the operation settles the file's contents. */
  readonly settles?: boolean;
}

/** A file with unsettled writes. */
interface Written {
  readonly dentry: Dentry;
  /** The value of `#loggedBytes` at its first unsettled write. */
  readonly since: number;
}

/**
 * A volume's current tree: the SQLite index, overlaid with the logged changes that it does not have yet.
 *
 * The Worker updates the index in the background, but clients must see their changes at once. For example, a
 * new file is at first only a log record and a dentry. That dentry is pinned in memory until the index is
 * *renewed*, that is, read at a later commit, and has the file.
 */
export class VolumeTree {
  readonly places: Dentries;
  readonly root: Dentry;
  readonly name: string;
  readonly open: OpenFiles = new OpenFiles(this);
  readonly #usage: Usage | undefined;
  readonly #clock: () => Timestamp;
  #pending: Pending[] = [];
  /** The files with writes for which no `settle` is logged yet, oldest first. Their dentries are pinned. */
  readonly #written = new Map<Inode, Written>();
  /** The files whose last settling failed. */
  readonly #stuck = new Set<Inode>();
  readonly #heldBytesMax: number;
  #loggedBytes = 0;
  /** The index in `#pending` of the first entry that is still pending. */
  #pendingFrom = 0;

  constructor(readonly store: VolumeStore, options: VolumeOptions) {
    this.name = options.name ?? "";
    this.#clock = options.clock ?? wallTime;
    this.places = new Dentries(options.placesMax ?? 32_768);
    this.#heldBytesMax = options.heldBytesMax ?? HELD_BYTES_MAX;
    const row = store.index.node(ROOT_INO);
    if (row === undefined) {
      throw new NineError("EIO", "The volume has no root directory: run lux9 volume verify");
    }
    this.root = this.places.addRoot(new Inode(row));
    store.openWrites.files = {
      settle: (inos) => {
        for (const ino of inos) this.settle(this.#written.get(this.places.inode(ino)!)!.dentry);
      },
      inTransaction: () => this.open.inTransaction(),
      databases: () => this.open.databases(),
      uses: () => this.open.uses(),
    };
    for (const left of store.left) this.#resumeUnsettled(left);
    this.#usage = options.usage?.of(this);
    this.#listen(store);
    trees.set(store, this);
    store.unrecorded = () => this.#unrecorded();
    store.hasStuckWrites = () =>
      this.#stuck.values().some(({ ino, nlink }) =>
        nlink > 0 && store.index.unsettledFrom(ino) !== undefined
      );
    store.heldFiles = () =>
      [...this.places.inodes()].flatMap(({ ino, holds }) => holds > 0 && ino !== ROOT_INO ? [ino] : []);
  }

  #listen({ events }: VolumeStore): void {
    events.renewed.subscribe(() => this.#onRenewed());
    events.snapshot.subscribe(() => this.#settleAll());
    events.restored.subscribe((changed) => {
      if (changed === undefined) reload(this);
      else this.open.during(() => reload(this, changed));
      this.#usage?.reloaded(changed);
    });
    events.lost.subscribe((ino, number, reason) => this.places.inode(ino)?.contents?.lose(number, reason));
  }

  now(): Timestamp {
    return this.#clock();
  }

  /** Logs an operation. If it throws, nothing has changed. */
  log<K extends Kind>(kind: K, by: Principal, time: Timestamp, fields: Fields<K>): Logged {
    const oldest = this.#written.values().next().value;
    // Settling one file per operation is enough, since an operation adds at most one.
    if (oldest !== undefined && this.#loggedBytes - oldest.since > this.#heldBytesMax) {
      this.settle(oldest.dentry);
    }
    return this.#append({ kind, by, time, ...fields } as unknown as Operation);
  }

  #append(operation: Operation): Logged {
    this.#usage?.admit(operation);
    const logged = this.store.append(operation);
    this.#usage?.logged(operation);
    this.#loggedBytes += RECORD_BYTES +
      ("bytes" in operation
        ? operation.bytes.byteLength
        : operation.kind === "chunks"
        ? bytesOf(operation.table)
        : 0);
    return logged;
  }

  /** Call after a write or truncation. The index gets those only when the file is settled. */
  wrote(dentry: Dentry): void {
    if (this.#written.has(dentry.inode)) return;
    this.places.pin(dentry);
    this.#written.set(dentry.inode, { dentry, since: this.#loggedBytes });
    this.store.openWrites.wrote(dentry.inode.ino);
  }

  /** Pins a dentry until the index has operation `number`. */
  pend(number: number, dentry: Dentry, more: Omit<Pending, "number" | "dentry"> = {}): void {
    this.places.pin(dentry);
    this.#pending.push({ number, dentry, ...more });
  }

  /** Looks up a name, first in memory and then in the index. Undefined if it does not exist. */
  child(dir: Dentry, name: string): Dentry | undefined {
    const { inode } = dir;
    if (!inode.isDirectory) throw new NineError("ENOTDIR", `${dir.path} is not a directory`);
    const known = dir.children?.get(name);
    if (known !== undefined) {
      this.places.refresh(known);
      return known;
    }
    if (dir.removed || inode.gone.has(name)) return undefined;
    // If the index is ahead, a listing may show names that are not in the table, so ask the index.
    if (dir.isComplete && !this.store.isAhead) return undefined;
    const edge = this.store.index.edge(inode.ino, name);
    return edge && this.places.add(dir, name, edge.eid, this.inode(edge.ino));
  }

  /** The inode with this number, from memory or from the index. */
  inode(ino: number): Inode {
    const known = this.places.inode(ino);
    if (known !== undefined) return known;
    const row = this.store.index.node(ino);
    if (row === undefined) {
      throw new NineError("EIO", `A name refers to file ${ino}, which is missing: run lux9 volume verify`);
    }
    return new Inode(row);
  }

  /** Throws unless the name can be added to the directory. */
  checkFree(dir: Dentry, name: string): void {
    if (this.child(dir, name)) throw new NineError("EEXIST", `${dir.pathTo(name)} already exists`);
    if (dir.removed) {
      throw new NineError("ENOENT", `The directory ${dir.path} was removed: nothing can be made in it`);
    }
  }

  /** Records that the dentry's name was added to its directory. */
  entered(dentry: Dentry, { number }: Logged, by: Principal, time: Timestamp): void {
    const { parent, inode } = dentry;
    inode.nlink++;
    dentry.namedBy = number;
    parent.inode.fresh.add(dentry);
    parent.inode.grow(1, Number(inode.isDirectory));
    parent.inode.touched(number, by, time);
    this.pend(number, dentry);
  }

  /** Records that the dentry's name is removed from its directory, before the dentry moves or is detached. */
  leaving(dentry: Dentry, { number }: Logged, by: Principal, time: Timestamp): void {
    const { parent, inode } = dentry;
    inode.nlink--;
    // Hide the name even if the index does not have it yet: it may get the name before it gets the removal.
    parent.inode.fresh.delete(dentry);
    parent.inode.gone.set(dentry.name, number);
    parent.inode.grow(-1, -Number(inode.isDirectory));
    parent.inode.touched(number, by, time);
    this.pend(number, parent, { gone: dentry.name });
    this.pend(number, dentry);
  }

  /**
   * Turns a file's writes into a version. If that cannot be logged, the file stays unsettled until a later
   * attempt.
   */
  settle({ inode }: Dentry, by: Principal = inode.muid): void {
    const written = this.#written.get(inode);
    if (written === undefined) return;
    const { number } = this.#append({ kind: "settle", by, time: this.now(), ino: inode.ino });
    inode.contents!.versionAsked();
    this.pend(number, written.dentry, { settles: true });
    this.#untrackWrites(inode);
  }

  /** Deletes an orphan after its last holder has gone. */
  forgetIfUnused({ inode }: Dentry): void {
    if (inode.nlink > 0 || inode.holds > 0 || inode.isForgotten) return;
    this.log("forget", inode.uid, this.now(), { ino: inode.ino });
    this.forgotten(inode);
  }

  /** Records that the file is deleted, with its unsettled writes. */
  forgotten(inode: Inode): void {
    inode.isForgotten = true;
    this.#stuck.delete(inode);
    this.#usage?.forgotten(inode.ino);
    this.#untrackWrites(inode);
  }

  /** Makes the unsettled writes from before this start visible again. */
  #resumeUnsettled({ ino, version, by, time, spans }: LeftFile): void {
    // Skip a file that was deleted as an orphan, or that has been settled since.
    const dentry = this.store.index.unsettledFrom(ino) === undefined ? undefined : this.#dentryOf(ino, 0);
    if (dentry?.inode.contents === undefined) return;
    const { inode } = dentry;
    for (const span of spans) inode.contents!.add(span);
    Object.assign(inode, { version, muid: by, ...(time ? { mtime: time, ctime: time } : {}) });
    this.#stuck.add(inode);
    this.wrote(dentry);
  }

  /** A dentry of the file, by the names that the index has. */
  #dentryOf(ino: number, depth: number): Dentry | undefined {
    if (ino === ROOT_INO) return this.root;
    const { index } = this.store;
    const [edge] = index.changes.namesOf(ino, index.seq);
    if (edge === undefined || depth > DEPTH_MAX) return undefined;
    const dir = this.#dentryOf(edge.parent, depth + 1);
    return dir && this.child(dir, edge.name);
  }

  /** Stops tracking a file's writes, once it is being settled or was deleted. */
  #untrackWrites(inode: Inode): void {
    const written = this.#written.get(inode);
    if (written === undefined) return;
    this.#written.delete(inode);
    this.store.openWrites.settled(inode.ino);
    this.places.unpin(written.dentry);
  }

  /** A snapshot includes all earlier writes, also to files that are still open. */
  #settleAll(): void {
    for (const { dentry } of [...this.#written.values()]) this.settle(dentry);
  }

  /**
   * Counts the changes that no other replica can have yet. Orphans are never replicated, so they do not
   * count.
   */
  #unrecorded(): { files: number; bytes: number } {
    const inodes = new Set(this.#written.keys());
    for (let i = this.#pendingFrom; i < this.#pending.length; i++) inodes.add(this.#pending[i].dentry.inode);
    const files = [...inodes].filter(({ nlink, isDirectory }) => nlink > 0 && !isDirectory);
    const bytes = files.reduce((sum, { contents }) => sum + (contents?.changedBytes ?? 0), 0);
    // A removal or a new folder shows as a change of a directory, or of a name in one.
    const hasFolder = inodes.values().some(({ isDirectory }) => isDirectory);
    return { files: Math.max(files.length, Number(hasFolder)), bytes };
  }

  /** Drops the pending changes that the renewed index now has. */
  #onRenewed(): void {
    const { applied } = this.store.index;
    const pending = this.#pending;
    let at = this.#pendingFrom;
    // A file may have been settled thousands of times since the last renewal, and only the last one matters.
    const settled = new Map<Inode, Pending>();
    for (let i = at; i < pending.length && pending[i].number <= applied; i++) {
      if (pending[i].settles) settled.set(pending[i].dentry.inode, pending[i]);
    }
    for (const { dentry, number } of settled.values()) this.#onSettled(dentry, number);
    for (; at < pending.length && pending[at].number <= applied; at++) this.#release(pending[at]);
    this.#pendingFrom = at;
    if (at === pending.length || at > 65_536) {
      this.#pending = pending.slice(at);
      this.#pendingFrom = 0;
    }
  }

  #release({ number, dentry, gone, xattr }: Pending): void {
    const { inode } = dentry;
    if (gone !== undefined) {
      if (inode.gone.get(gone) === number) inode.gone.delete(gone);
    } else if (dentry.namedBy === number) dentry.parent.inode.fresh.delete(dentry);
    if (xattr !== undefined && inode.xattrs.get(xattr)?.number === number) inode.xattrs.delete(xattr);
    this.places.unpin(dentry);
  }

  /**
   * If settling failed because the previous content is damaged, the writes stay visible and are settled again
   * later.
   */
  #onSettled(dentry: Dentry, number: number): void {
    const { contents, ino } = dentry.inode;
    const first = this.store.index.unsettledFrom(ino);
    this.#stuck.delete(dentry.inode);
    if (first === undefined || first > number) contents!.settled(number);
    else if (!dentry.inode.isForgotten) {
      this.#stuck.add(dentry.inode);
      this.wrote(dentry);
    }
  }
}
