/** A restored file while it still has its hidden name. Several threads may write to one, each by its own descriptor. */
import type { Timestamp } from "../../../../9p/mod.ts";
import { S } from "../../../../9p/qid.ts";
import { AT, c, errno, failure, OPEN, RENAME_NOREPLACE, SYS } from "../../../../os/libc/mod.ts";
import { Errno, NineError } from "../../../../os/mod.ts";
import { component, EMPTY, stat, statFd } from "../../../../servers/host/libc/mod.ts";
import { partName } from "../part_name.ts";
import { holdFolder } from "./held_folder.ts";

export const PART_MODE = 0o600;

const FLAGS = OPEN.RDWR | OPEN.NOFOLLOW | OPEN.CLOEXEC | OPEN.NONBLOCK;
const SYNC_FILE_RANGE_WRITE = 2;
/** From this size on, a write is sent to the disk at once, so that the sync at the end has little left to do. */
const EARLY_BYTES = 512 * 1024;

const times = new BigInt64Array(new ArrayBuffer(32));

/** The attributes of a file that has neither an ACL nor extended attributes. */
export interface PlainRights extends Timestamp {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

export class PartFile implements Disposable {
  #fd: number;

  private constructor(fd: number, readonly part: string, readonly target: string) {
    this.#fd = fd;
  }

  static create(target: string): PartFile {
    const part = partName(target);
    const fd = c.openat(folderOf(part), nameOf(part), FLAGS | OPEN.CREAT | OPEN.EXCL, PART_MODE);
    if (fd < 0) throw failure(errno(), `Create ${target}`);
    return new PartFile(fd, part, target);
  }

  /** Opens the part again. Another user who may write to its folder could have put another file in its place. */
  static open(target: string, inode: number): PartFile {
    const part = partName(target);
    const fd = c.openat(folderOf(part), nameOf(part), FLAGS, 0);
    if (fd < 0) throw failure(errno(), `Write ${target}`);
    const file = new PartFile(fd, part, target);
    if (file.inode === inode) return file;
    file[Symbol.dispose]();
    throw new NineError("ESTALE", `${part} was replaced while it was written: run the restore again`);
  }

  /** The part that an interrupted restore has left, if it can be used. Any other file of that name is removed. */
  static left(target: string): PartFile | undefined {
    const part = partName(target);
    const fd = c.openat(folderOf(part), nameOf(part), FLAGS, 0);
    if (fd < 0 && errno() === Errno.ENOENT) return undefined;
    const isOwn = fd >= 0 && statFd(fd) && stat.mode === (S.IFREG | PART_MODE) && stat.nlink === 1 &&
      stat.uid === c.geteuid();
    if (isOwn) return new PartFile(fd, part, target);
    if (fd >= 0) c.close(fd);
    PartFile.remove(target);
  }

  /** A part that stays does no harm, so errors are ignored. */
  static remove(target: string): void {
    c.unlinkat(folderOf(target), nameOf(partName(target)), 0);
  }

  get inode(): number {
    return this.#stat().inoLow;
  }

  get size(): number {
    return this.#stat().size;
  }

  /** Whether the part has as many bytes at that offset. */
  read(into: Uint8Array<ArrayBuffer>, at: number): boolean {
    return c.pread(this.#fd, into, into.length, at) === into.length;
  }

  write(bytes: Uint8Array, at: number): void {
    for (let done = 0; done < bytes.length;) {
      const count = c.pwrite(
        this.#fd,
        bytes.subarray(done) as Uint8Array<ArrayBuffer>,
        bytes.length - done,
        at + done,
      );
      if (count < 0) throw failure(errno(), `Write ${this.target}`);
      done += count;
    }
    if (bytes.length >= EARLY_BYTES) c.sync_file_range(this.#fd, at, bytes.length, SYNC_FILE_RANGE_WRITE);
  }

  resize(size: number): void {
    if (c.ftruncate(this.#fd, size) !== 0) throw failure(errno(), `Write ${this.target}`);
  }

  /** Closes the complete part, and gives it its rights and its name. False if the disk refuses one of these, or the name is taken. */
  finish(rights: PlainRights | undefined): boolean {
    const hasRights = rights !== undefined && this.#setRights(rights);
    this.close();
    if (!hasRights) return false;
    const folder = folderOf(this.target);
    return c.renameat2(
      SYS.renameat2,
      folder,
      nameOf(this.part),
      folder,
      nameOf(this.target, 1),
      RENAME_NOREPLACE,
    ) === 0;
  }

  /** A network file system may report a failed write only now. */
  close(): void {
    const result = c.close(this.#fd);
    this.#fd = -1;
    if (result !== 0) throw failure(errno(), `Write ${this.target}`);
  }

  [Symbol.dispose](): void {
    if (this.#fd >= 0) c.close(this.#fd);
    this.#fd = -1;
  }

  #setRights({ uid, gid, mode, sec, nsec }: PlainRights): boolean {
    times[0] = times[2] = BigInt(sec);
    times[1] = times[3] = BigInt(nsec);
    // A change of the owner clears setuid, so the mode comes after it.
    return c.fchownat(this.#fd, EMPTY, uid, gid, AT.EMPTY_PATH) === 0 && c.fchmod(this.#fd, mode) === 0 &&
      c.futimens(this.#fd, times) === 0;
  }

  #stat(): typeof stat {
    if (!statFd(this.#fd)) throw failure(errno(), `Look at ${this.part}`);
    return stat;
  }
}

function folderOf(path: string): number {
  return holdFolder(path.slice(0, path.lastIndexOf("/")));
}

function nameOf(path: string, slot: 0 | 1 = 0): Uint8Array<ArrayBuffer> {
  return component(path.slice(path.lastIndexOf("/") + 1), slot);
}
