import { type Principal, S, type StatFs, type User } from "../../../9p/mod.ts";
import type { Operation } from "../../../state/operation/mod.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { type NodeRow, ROOT_INO } from "../../../state/store/mod.ts";
import type { Inode } from "./inode.ts";
import type { VolumeTree } from "./tree.ts";
import { bytesOf as tableBytes } from "../../../state/ingest/mod.ts";

/** The lengths of regular files, and the number of files of any type. A file with several names counts once. */
export interface Amount {
  bytes: number;
  files: number;
}

export interface Limiter {
  /** Throws EDQUOT if the user's files may not grow by `forUser`, or the volume by `forVolume`. */
  admit(user: Principal, forUser: Amount, forVolume: Amount): void;
  /** Adjusts the figures that df shows to a user. */
  statfs(disk: StatFs, user: Principal): StatFs;
}

/** Rows that are read from the index between two pauses. */
const PAGE = 256;
const ONE_FILE: Amount = { bytes: 0, files: 1 };

/**
 * Counts the space that a volume's files take, in total and per owner. It costs nothing until `count` is
 * called. From then on it remembers each file's charge, so that changes can continue during a scan of the
 * index.
 */
export class Usage {
  limiter: Limiter | undefined;
  readonly total: Amount = { bytes: 0, files: 0 };
  readonly #accounts = new Map<Principal, Amount>();
  #charged: Map<number, { readonly account: Amount; readonly bytes: number }> | undefined;
  /** By inode number: the minimum charge in bytes, and the number of open handles that reserved it. */
  readonly #reserved = new Map<number, { bytes: number; holders: number }>();
  #scanned: Promise<void> = Promise.resolve();
  #tree!: VolumeTree;

  /** Called by the tree that it counts. */
  of(tree: VolumeTree): this {
    this.#tree = tree;
    return this;
  }

  ofUser(user: Principal): Readonly<Amount> {
    return this.#accounts.get(user) ?? { bytes: 0, files: 0 };
  }

  /** Begins to count, and resolves when the figures are complete. */
  count(): Promise<void> {
    if (this.#charged === undefined) {
      this.#charged = new Map();
      this.reloaded(undefined);
    }
    return this.#scanned;
  }

  stop(): void {
    this.#charged = undefined;
    this.#accounts.clear();
    this.total.bytes = this.total.files = 0;
  }

  /** Throws EDQUOT for an operation that would take more than is allowed. */
  admit(operation: Operation): void {
    if (this.#charged === undefined || this.limiter === undefined) return;
    if (operation.kind === "create") return this.limiter.admit(operation.uid, ONE_FILE, ONE_FILE);
    if (operation.kind === "file") {
      const amount = { bytes: operation.bytes.byteLength, files: 1 };
      return this.limiter.admit(operation.uid, amount, amount);
    }
    const change = this.#changeBy(operation);
    if (change === undefined) return;
    const { inode, uid, bytes } = change;
    const growth = { bytes: bytes - this.#atLeastReserved(inode.ino, bytesOf(inode)), files: 0 };
    this.limiter.admit(uid, uid === inode.uid ? growth : { bytes, files: 1 }, growth);
  }

  /**
   * Keeps the old `bytes` of a file that was truncated at open charged until the result is disposed. So the
   * file can be saved again even if its quota is used up, or was lowered.
   */
  reserve({ ino }: Inode, bytes: number): Disposable | undefined {
    if (this.#charged === undefined || bytes === 0) return undefined;
    const reserved = this.#reserved.getOrInsert(ino, { bytes, holders: 0 });
    reserved.bytes = Math.max(reserved.bytes, bytes);
    reserved.holders++;
    this.#recount(ino);
    return {
      [Symbol.dispose]: () => {
        if (--reserved.holders > 0) return;
        this.#reserved.delete(ino);
        if (this.#charged) this.#recount(ino);
      },
    };
  }

  /** A file grows at its owner's cost, so users who may write it see the owner's free space. */
  statfs(disk: StatFs, { type, mode, uid }: Inode, user: User): StatFs | undefined {
    const isWritable = type === S.IFREG && (user.standing === "owner" || (mode & 0o022) !== 0);
    return this.limiter?.statfs(disk, isWritable ? uid : user.name);
  }

  /** Call after an operation is logged, and before it changes its inode. */
  logged(operation: Operation): void {
    if (this.#charged === undefined) return;
    if (operation.kind === "create") return this.#charge(operation.ino, operation.uid, 0);
    if (operation.kind === "file") {
      return this.#charge(operation.ino, operation.uid, operation.bytes.byteLength);
    }
    const change = this.#changeBy(operation);
    if (change) this.#charge(change.inode.ino, change.uid, change.bytes);
  }

  /** Call when a file has lost its last name and its last holder. */
  forgotten(ino: number): void {
    const charged = this.#charged?.get(ino);
    if (charged === undefined) return;
    this.#charged!.delete(ino);
    this.#add(charged.account, -charged.bytes, -1);
  }

  /** Call when a merge or a restore has changed these files. Without `changed`, all are recounted. */
  reloaded(changed: ReadonlySet<number> | undefined): void {
    if (this.#charged === undefined) return;
    if (changed) return changed.forEach((ino) => this.#recount(ino));
    this.#scanned = this.#scan();
    // The caller of `count` gets the error.
    this.#scanned.catch(() => {});
  }

  async #scan(): Promise<void> {
    const charged = this.#charged!;
    const unseen = new Set(charged.keys());
    const slice = new Slice();
    for (const { ino } of this.#tree.places.inodes()) this.#recount(ino);
    for (let after = 0; this.#charged === charged; await slice.yieldIfDue()) {
      const rows = this.#tree.store.index.nodesAfter(after, PAGE);
      if (rows.length === 0) break;
      for (const row of rows) {
        unseen.delete(after = row.ino);
        this.#recount(row.ino, row);
      }
    }
    for (const ino of unseen) {
      if (this.#charged === charged) this.#recount(ino);
      await slice.yieldIfDue();
    }
  }

  /** An inode in memory is newer than its row. */
  #recount(ino: number, row?: NodeRow): void {
    const inode = this.#tree.places.inode(ino);
    const file = inode ?? row ?? this.#tree.store.index.node(ino);
    if (file === undefined || (inode ? inode.isForgotten : file.nlink === 0)) this.forgotten(ino);
    else this.#charge(ino, file.uid, bytesOf(file));
  }

  /** A file's owner and size after an operation. */
  #changeBy(operation: Operation): { inode: Inode; uid: Principal; bytes: number } | undefined {
    if (operation.kind !== "write" && operation.kind !== "attributes" && operation.kind !== "chunks") {
      return undefined;
    }
    const inode = this.#tree.places.inode(operation.ino);
    if (inode === undefined || inode.isForgotten || inode.ino === ROOT_INO) return undefined;
    if (operation.kind === "chunks") {
      return { inode, uid: inode.uid, bytes: operation.offset + tableBytes(operation.table) };
    }
    return operation.kind === "write"
      ? { inode, uid: inode.uid, bytes: Math.max(inode.size, operation.offset + operation.bytes.byteLength) }
      : { inode, uid: operation.uid, bytes: operation.size ?? bytesOf(inode) };
  }

  #atLeastReserved(ino: number, bytes: number): number {
    return Math.max(bytes, this.#reserved.get(ino)?.bytes ?? 0);
  }

  #charge(ino: number, user: Principal, size: number): void {
    if (ino === ROOT_INO) return;
    const bytes = this.#atLeastReserved(ino, size);
    const before = this.#charged!.get(ino);
    if (before) this.#add(before.account, -before.bytes, -1);
    const account = this.#accounts.getOrInsert(user, { bytes: 0, files: 0 });
    this.#charged!.set(ino, { account, bytes });
    this.#add(account, bytes, 1);
  }

  #add(account: Amount, bytes: number, files: number): void {
    account.bytes += bytes;
    account.files += files;
    this.total.bytes += bytes;
    this.total.files += files;
  }
}

function bytesOf({ mode, size }: Pick<NodeRow, "mode" | "size">): number {
  return (mode & S.IFMT) === S.IFREG ? size : 0;
}
