import type { Attr, Entry, MaybePromise, Principal, Qid, RequestContext } from "../../9p/mod.ts";
import { pathOfText, plainAttr, Qt, S, VIEW_CTIME_NSEC } from "../../9p/mod.ts";

/** A computed file's attributes. */
export interface ComputedStat {
  /** Exact once it was evaluated for its present inputs; else 0, with version 0 (rule R20). */
  readonly size: number;
  readonly version: number;
  /** Seconds since 1970, where it is known. */
  readonly mtimeSec: number | undefined;
  /** When the contents last changed, in ms since 1970. It is later than `mtimeSec` after a new module, for example. */
  readonly changedMs?: number;
  readonly executable?: boolean;
  /** The read bits that its inputs have. Default: all */
  readonly readers?: number;
}

/** An open computed file: all reads of it belong together, whatever becomes of its inputs. */
export interface Opened {
  look(): ComputedStat;
  /** At once where the bytes are there. 0 at the end. */
  read(offset: number, into: Uint8Array, call: RequestContext): number | Promise<Uint8Array>;
  close(): void;
}

/** An open `/x/PIPELINE/@stdin`: writes are the input, and the first read ends it and starts the run. */
export interface Pipe extends Opened {
  write(offset: number, data: Uint8Array): number;
}

/** A view that is open for writing. It is saved by `sync` and by `close`, which throw a refusal. */
export interface Edited extends Omit<Opened, "close"> {
  write(offset: number, data: Uint8Array): MaybePromise<number>;
  truncate(size: number): MaybePromise<void>;
  sync(call: RequestContext): Promise<void>;
  close(call: RequestContext): Promise<void>;
}

export const STDIN_NAME = "@stdin";
/** The file in `/x` that takes the jobs of other nodes. It is a `Pipe`. */
export const JOB_NAME = "@job";
/** The directory in `/x` with the texts of refused saves. */
export const REFUSED_NAME = "@refused";

export type ComputedType = "file" | "directory" | "symlink";

/** Up to `max` entries of a computed directory, after the one with that cookie. `look` is set where it is known. */
export type Members = (
  cookie: number,
  max: number,
) => { name: string; type: ComputedType; cookie: number; look?: ComputedStat }[];

/** The output of a pipeline. Its modules and its recipe may change, so each walk asks what it is now. */
export interface Resolvable {
  /** A file, or the top directory of a tree. */
  resolve(call: RequestContext): MaybePromise<Computed>;
}

/** A file that is computed when it is read or, from a tree translator, a directory or a link. */
export interface Computed {
  readonly type: ComputedType;
  /** Of a directory. */
  walk?(name: string, call: RequestContext): MaybePromise<Computed>;
  /** Of a directory. They stay as they are now. */
  members?(call: RequestContext): MaybePromise<Members>;
  /** Of the directory of refused texts, whose files are stored. */
  remove?(name: string, call: RequestContext): void;
  /** Of a link. */
  readlink?(call: RequestContext): MaybePromise<string>;
  /** Fails only for a member whose tree cannot be listed, or no longer has it. */
  look(call: RequestContext): MaybePromise<ComputedStat>;
  open(call: RequestContext): MaybePromise<Opened>;
  /** How its contents come about, for people. */
  explain(call: RequestContext): Promise<unknown>;
  /** Computes it on any willing node, and says how that went. A directory tells what is cached, from the entry `from` on. */
  make?(
    call: RequestContext,
    options?: { from: number; withContents: boolean; jobs?: number },
  ): Promise<unknown>;
  /** Like `make`, for the files at any depth below a directory. Undefined where each directory has to be asked. */
  makeSubtree?(
    call: RequestContext,
    options: { from: number; withContents: boolean; jobs?: number },
  ): Promise<unknown>;
  /** Its direct sources. */
  sources?(call: RequestContext): Promise<unknown>;
  /** Warnings about its contents, a line each. */
  notes?(call: RequestContext): Promise<readonly string[]>;
}

const QID_TYPES = { file: Qt.FILE, directory: Qt.DIR, symlink: Qt.SYMLINK } as const;
const MODE_TYPES: Readonly<Record<number, number>> = {
  [Qt.FILE]: S.IFREG,
  [Qt.DIR]: S.IFDIR,
  [Qt.SYMLINK]: S.IFLNK,
};

/** Attributes of a computed file: read-only, with the owner of its source file, and the readers that this and all inputs have. */
export function computedAttr(qid: Qid, from: Attr, stat: ComputedStat): Attr {
  const { changedMs = (stat.mtimeSec ?? from.mtimeSec) * 1000 } = stat;
  const mtimeSec = Math.floor(changedMs / 1000);
  const read = from.mode & (stat.readers ?? 0o444);
  const mode = modeType(qid) | read | (qid.type !== Qt.FILE || stat.executable ? read >> 2 : 0);
  return {
    ...plainAttr(qid, mode, from.uid as Principal, from.gid as Principal, mtimeSec),
    mtimeNsec: (changedMs - mtimeSec * 1000) * 1e6,
    size: stat.size,
    blocks: Math.ceil(stat.size / 512),
  };
}

/** The same for a recipe's output. A directory has the recipe's writers, since a kernel would otherwise not let `rm -r` empty it. */
export function outputAttr(qid: Qid, from: Attr, stat: ComputedStat): Attr {
  const attr = computedAttr(qid, from, stat);
  return qid.type === Qt.DIR ? { ...attr, mode: attr.mode | from.mode & 0o222 } : attr;
}

/** The same below a source that its views can write. It has the source's writers, and a file its time in full, for editors. */
export function viewAttr(qid: Qid, from: Attr, stat: ComputedStat): Attr {
  const attr = computedAttr(qid, from, { ...stat, changedMs: undefined });
  if (qid.type !== Qt.FILE) return { ...attr, mode: attr.mode | from.mode & 0o222 };
  const mtimeNsec = attr.mtimeSec === from.mtimeSec ? from.mtimeNsec : 0;
  return { ...attr, mode: attr.mode | from.mode & 0o222, mtimeNsec, ctimeNsec: VIEW_CTIME_NSEC };
}

/**
 * A stable qid.path for a file computed from `from`, lower than those of stored files. `cp -r` copies a
 * folder in this order, and must reach the output before it has copied the recipe.
 */
export function computedPath(from: Qid["path"], salt: string): number {
  return pathOfText(`${salt}\0${from}`) % 2 ** 52;
}

export function computedQid(path: number, { version }: ComputedStat, type: ComputedType = "file"): Qid {
  return { type: QID_TYPES[type], version, path };
}

/** The `S` type bits for a computed qid. */
export function modeType({ type }: Qid): number {
  return MODE_TYPES[type];
}

/** An open computed directory. */
export class OpenDirectory {
  /** `from` has the attributes of the source file, and `qidPath` is the directory's. */
  constructor(
    readonly members: Members,
    readonly from: Attr,
    readonly qidPath: number,
    readonly attrOf = computedAttr,
  ) {}

  list(cookie: Entry["cookie"], max: number, withAttr: boolean): Entry[] {
    return this.members(Number(cookie), max).map(({ name, type, cookie, look }) => {
      const qid = computedQid(computedPath(this.qidPath, name), look ?? UNKNOWN, type);
      const attr = withAttr && look ? this.attrOf(qid, this.from, look) : undefined;
      return { name, qid, cookie, mode: modeType(qid), attr };
    });
  }
}

export const UNKNOWN: ComputedStat = { size: 0, version: 0, mtimeSec: undefined };
