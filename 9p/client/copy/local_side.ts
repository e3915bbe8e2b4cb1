import type { BigIntStats } from "node:fs";
import { dirname } from "node:path";
import { type Identity, machineIdentity } from "../../identity.ts";
import { ignoreErrno, NineError, syncFile } from "../../../os/mod.ts";
import { S } from "../../qid.ts";
import type { Change, Timestamp } from "../../server/file_server.ts";
import type { Source } from "../writing.ts";
import type { CopyAttr, CopyFile, CopySide, CopySink, WriteOptions } from "./side.ts";

const NS_PER_SEC = 1_000_000_000n;

let loading: Promise<typeof import("node:fs/promises")> | undefined;
/** Loaded at its first use: it takes 20 ms, and every server's process imports this module. */
const fs = () => loading ??= import("node:fs/promises");
const lstat = async (path: string) => (await fs()).lstat(path, { bigint: true });
const realpath = async (path: string) => (await fs()).realpath(path);

/**
 * The file system of this machine as one end of a copy, with what Deno can do by itself: extended attributes are not copied,
 * and no devices, fifos and sockets are made.
 */
export function localSide(): CopySide {
  return {
    stat: (path, follow) => ignoreErrno(["ENOENT"], stat(path, follow)),
    identity: async (path, follow) => await identity(follow ? await realpath(path) : path),
    async *identitiesAbove(path) {
      for (let dir = await realpath(path);; dir = dirname(dir)) {
        yield await identity(dir);
        if (dir === dirname(dir)) return;
      }
    },
    async *entries(path) {
      for await (const { name, isDirectory } of Deno.readDir(path)) {
        yield {
          name,
          isDirectory,
          id: isDirectory ? (await lstat(`${path}/${name}`)).ino : 0,
        };
      }
    },
    async source(path) {
      const file = await Deno.open(path, { read: true });
      return {
        read: (into) => file.read(into),
        [Symbol.asyncDispose]: () => Promise.resolve(file.close()),
      };
    },
    readlink: (path) => Deno.readLink(path),
    file: (path) => Promise.resolve(new LocalFile(path)),

    async create(path, mode) {
      return new LocalSink(path, await Deno.open(path, { write: true, createNew: true, mode }));
    },
    empty: async (path) => new LocalSink(path, await Deno.open(path, { write: true, truncate: true })),
    async make(path, { mode, target }) {
      if ((mode & S.IFMT) === S.IFDIR) return await Deno.mkdir(path, { mode: mode & 0o777 });
      if ((mode & S.IFMT) === S.IFLNK) return await Deno.symlink(target ?? "", path);
      throw new NineError(
        "EOPNOTSUPP",
        `${
          JSON.stringify(path)
        } is a device, fifo or socket: only files, directories and links can be copied to this machine`,
      );
    },
    link: (path, newPath) => Deno.link(path, newPath),
    rename: (path, newPath) => Deno.rename(path, newPath),
    remove: (path) => Deno.remove(path),
  };
}

async function stat(path: string, follow = false): Promise<CopyAttr> {
  return attrOf(await lstat(follow ? await realpath(path) : path));
}

async function identity(path: string): Promise<Identity> {
  const { dev, ino } = await lstat(path);
  // As makedev(3) packs them.
  const major = dev >> 8n & 0xfffn | dev >> 32n & ~0xfffn;
  const minor = dev & 0xffn | dev >> 12n & 0xffffff00n;
  const { type } = await (await fs()).statfs(dirname(path));
  return await machineIdentity({ device: `${major}:${minor}`, magic: Number(type), inode: ino });
}

class LocalFile implements CopyFile {
  constructor(readonly path: string) {}

  attr = () => stat(this.path);
  xattrs = () => Promise.resolve(new Map<string, Uint8Array>());
  setXattr(name: string): Promise<void> {
    throw new NineError(
      "EOPNOTSUPP",
      `${JSON.stringify(this.path)} cannot have the attribute ${name} on this machine`,
    );
  }
  sync = () => syncFile(this.path);

  async change({ uid, gid, mode, atime, mtime }: Change): Promise<void> {
    if (uid !== undefined || gid !== undefined) {
      const before = await lstat(this.path);
      await (await fs()).lchown(
        this.path,
        numberOf(uid) ?? Number(before.uid),
        numberOf(gid) ?? Number(before.gid),
      );
    }
    if (mode !== undefined) await Deno.chmod(this.path, mode);
    if (atime === undefined || mtime === undefined) return;
    const set = (await Deno.lstat(this.path)).isSymlink ? (await fs()).lutimes : Deno.utime;
    await set(this.path, seconds(atime), seconds(mtime));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }
}

class LocalSink extends LocalFile implements CopySink {
  constructor(path: string, readonly file: Deno.FsFile) {
    super(path);
  }

  override sync = () => this.file.sync();

  override async change(change: Change): Promise<void> {
    if (change.size !== undefined) {
      await this.file.truncate(change.size);
      // As on the other sides, the next `write` begins at the start.
      await this.file.seek(0, Deno.SeekMode.Start);
    }
    await super.change(change);
  }

  async write(source: Source, { size, onWritten, signal }: WriteOptions): Promise<void> {
    const buffer = new Uint8Array(size > 0 ? Math.min(size + 1, PART_BYTES) : PART_BYTES);
    for (let count = await source.read(buffer); count !== null; count = await source.read(buffer)) {
      signal?.throwIfAborted();
      for (let done = 0; done < count;) done += await this.file.write(buffer.subarray(done, count));
      onWritten(count);
    }
  }

  override [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve(this.file.close());
  }
}

/** Bytes that are moved at a time. */
const PART_BYTES = 512 * 1024;

function attrOf(stat: BigIntStats): CopyAttr {
  return {
    mode: Number(stat.mode),
    uid: `uid:${stat.uid}`,
    gid: `gid:${stat.gid}`,
    size: Number(stat.size),
    rdev: Number(stat.rdev),
    atime: timestamp(stat.atimeNs),
    mtime: timestamp(stat.mtimeNs),
    nlink: Number(stat.nlink),
    id: BigInt(stat.ino),
    version: 1,
    isSparse: false,
  };
}

function timestamp(ns: bigint): Timestamp {
  const sec = ns / NS_PER_SEC - (ns < 0n && ns % NS_PER_SEC !== 0n ? 1n : 0n);
  return { sec: Number(sec), nsec: Number(ns - sec * NS_PER_SEC) };
}

function seconds(time: Timestamp | "now"): number {
  return time === "now" ? Date.now() / 1000 : time.sec + time.nsec / 1e9;
}

/** Of `uid:N` or `gid:N`: a name has no number here. */
function numberOf(principal: string | undefined): number | undefined {
  if (principal === undefined) return undefined;
  const [, number] = /^[ug]id:(\d{1,10})$/.exec(principal) ?? [];
  if (number !== undefined) return Number(number);
  throw new NineError("EINVAL", `${JSON.stringify(principal)} has no number on this machine`);
}
