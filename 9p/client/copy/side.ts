import type { LinkFacts } from "../../link_facts.ts";
import type { Identity } from "../../identity.ts";
import { VIEW_CTIME_NSEC } from "../../invalidation.ts";
import { S, type U64 } from "../../qid.ts";
import type { Attr, Change, Principal, Timestamp } from "../../server/file_server.ts";
import type { Source } from "../writing.ts";

/** The attributes that a copy may keep. */
export interface CopyAttr {
  /** `S` type bits and permission bits. */
  readonly mode: number;
  readonly uid: Principal;
  readonly gid: Principal;
  /** 0 where it is not known. */
  readonly size: number;
  readonly atime: Timestamp;
  readonly mtime: Timestamp;
  readonly rdev: number;
  /** How many names the file has. */
  readonly nlink: number;
  /** Identifies the file on its side, as far as that side knows. */
  readonly id: U64;
  /** Changes with the contents; 0 for a file that is generated on reading. */
  readonly version: number;
  /** It takes less room than its size says: parts of it were never written. */
  readonly isSparse: boolean;
  /** A view that writes back. Its contents stay until the writer closes it. */
  readonly isView?: true;
}

export function copyAttr(attr: Attr): CopyAttr {
  const { mode, uid, gid, size, rdev, nlink, qid, blocks } = attr;
  return {
    mode,
    uid,
    gid,
    size,
    rdev,
    nlink,
    atime: { sec: attr.atimeSec, nsec: attr.atimeNsec },
    mtime: { sec: attr.mtimeSec, nsec: attr.mtimeNsec },
    id: qid.path,
    ...(attr.ctimeNsec === VIEW_CTIME_NSEC && { isView: true }),
    version: qid.version,
    isSparse: (mode & S.IFMT) === S.IFREG && qid.version !== 0 && blocks * 512 < size,
  };
}

/** Whether unwritten parts of an emptied file read as zeros. A disk keeps its old bytes there, and a stream lacks them. */
export function takesHoles({ size, version }: CopyAttr): boolean {
  return size === 0 && version !== 0;
}

export interface CopyEntry {
  readonly name: string;
  readonly isDirectory: boolean;
  /** As in `CopyAttr`. */
  readonly id: U64;
}

/** A file that gets what a copy keeps. */
export interface CopyFile extends AsyncDisposable {
  attr(signal?: AbortSignal): Promise<CopyAttr>;
  change(change: Change, signal?: AbortSignal): Promise<void>;
  xattrs(signal?: AbortSignal): Promise<Map<string, Uint8Array>>;
  /** `value` is null to remove. */
  setXattr(name: string, value: Uint8Array | null, signal?: AbortSignal): Promise<void>;
  /** Resolves when everything of it is durable. */
  sync(signal?: AbortSignal): Promise<void>;
}

/** One that is open for writing. */
export interface CopySink extends CopyFile {
  write(source: Source, options: WriteOptions): Promise<void>;
}

export interface WriteOptions {
  /** How much is expected, bytes; 0 where that is not known. */
  readonly size: number;
  /** Leaves parts unwritten that are all zeros. */
  readonly isSparse: boolean;
  readonly onWritten: (bytes: number) => void;
  readonly signal?: AbortSignal;
}

/** A file without contents: a directory, symbolic link, device, fifo or socket. */
export interface NewNode {
  /** With `S` type bits. */
  readonly mode: number;
  readonly rdev?: number;
  readonly target?: string;
}

/**
 * One end of a copy: a folder of this machine or a 9P tree. Paths are absolute, with `/`. A link at the end
 * of a path is not followed. Creating a name throws EEXIST where it is taken.
 */
export interface CopySide {
  /** Its files come over a connection, so reading one may fail midway. */
  readonly isRemote?: boolean;
  /** Undefined where there is nothing. `follow`: of what a link leads to. */
  stat(path: string, follow?: boolean, signal?: AbortSignal): Promise<CopyAttr | undefined>;
  /** Which file it is, on whatever side it is looked at; undefined where nobody knows. `follow` as above. */
  identity(path: string, follow?: boolean, signal?: AbortSignal): Promise<Identity | undefined>;
  /** The identities of a directory and those above it, up to the root. Links in the path are followed. */
  identitiesAbove(path: string, signal?: AbortSignal): AsyncIterable<Identity | undefined>;
  /** The entries of a directory. No name has a slash or is `.` or `..`. */
  entries(path: string, signal?: AbortSignal): AsyncIterable<CopyEntry>;
  /** A file's contents. Its bytes are read to the end, whatever `size` says. */
  source(path: string, size: number, signal?: AbortSignal): Promise<Source & AsyncDisposable>;
  readlink(path: string, signal?: AbortSignal): Promise<string>;
  /** What a node knows about a link, or with `follow` about a directory. */
  linkFacts?(path: string, follow: boolean, signal?: AbortSignal): Promise<LinkFacts | undefined>;
  /** The path without links, for a side that has its own rules for following them. */
  realPath?(path: string): Promise<string>;
  file(path: string, follow?: boolean, signal?: AbortSignal): Promise<CopyFile>;
  /** By how many bytes the file may surely grow; undefined where its server does not say. */
  freeBytes?(path: string, signal?: AbortSignal): Promise<number | undefined>;
  /** The free bytes of the file's disk, for a side that cannot see quotas. */
  diskFreeBytes?(path: string): Promise<number | undefined>;
  /** How many bytes of new contents the file's disk can take, where history keeps the old ones; else undefined. */
  freeBesideHistory?(path: string, signal?: AbortSignal): Promise<number | undefined>;
  /** As SEEK_HOLE, since the attributes of a volume's file do not show holes; undefined where the server does not say. */
  firstHole?(path: string, signal?: AbortSignal): Promise<number | undefined>;
  /** Whether the file's server stores a text only as a whole, so that a refused one leaves nothing behind. */
  isChecked?(path: string): Promise<boolean>;
  /** Whether a recipe makes the file. */
  isComputed?(path: string, signal?: AbortSignal): Promise<boolean>;

  /** Makes a regular file. */
  create(path: string, mode: number, signal?: AbortSignal): Promise<CopySink>;
  /** Empties a regular file. */
  empty(path: string, signal?: AbortSignal): Promise<CopySink>;
  make(path: string, what: NewNode, signal?: AbortSignal): Promise<void>;
  /** Another name for a file. */
  link(path: string, newPath: string, signal?: AbortSignal): Promise<void>;
  /** Within a directory; replaces what is there, but for a directory. */
  rename(path: string, newPath: string, signal?: AbortSignal): Promise<void>;
  /** Removes a file or an empty directory. */
  remove(path: string, signal?: AbortSignal): Promise<void>;
}
