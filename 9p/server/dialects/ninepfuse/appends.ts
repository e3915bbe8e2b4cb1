/**
 * 9pfuse drops O_APPEND, and the kernel appends at the length that it believes, which another writer may have changed. So an
 * open file counts as an appender while it has not been read or truncated, and has only been written at that length.
 *
 * A program that chooses its offsets can look the same. So where the real length differs, only lines of text are moved to the
 * real end. A write into a hole stays where it is, as the parts of a parallel download must, and any other write is refused.
 * A descriptor that can also read is as likely to update a record in place, so its writes are refused instead of being moved.
 */
import { recover } from "../../../../lib/async/maybe_promise.ts";
import { NineError } from "../../../../os/mod.ts";
import { looksStored } from "../../../looks_computed.ts";
import { canRead, canWrite, O, type U64 } from "../../../qid.ts";
import type { Engine } from "../../engine.ts";
import type { Fid } from "../../fid.ts";
import { type MaybePromise, then } from "../../file_server.ts";
import type { Session, SessionRequest } from "../../session.ts";
import { inodes } from "./kernel_inode.ts";

const NEWLINE = 0x0a;
/** The size of the pieces into which 9pfuse cuts a long write. */
const PIECE_BYTES = 4096;
/** A write that follows a full piece within this time continues a bulk copy. */
const BURST_MS = 20;

/** An open file of 9pfuse that may have O_APPEND. */
interface Appender {
  /** It is open only for writing. */
  readonly isMovable: boolean;
  /** Where its client believes that its last write ended. */
  end: number | undefined;
  /** One of its writes went to the real end instead, so its client's offsets no longer hold. */
  isMoved: boolean;
  /** The length that the kernel believed at the open. Undefined for the file's creator. */
  readonly sizeAtOpen: number | undefined;
  /** Its first write was at the end of a file that it has not created, so the file is probably a log. */
  continuesFile: boolean;
  /** All its writes were short and ended a line, unlike those of a copy. */
  writesLines: boolean;
  /** Its server does not know the file's length at once. */
  isFar: boolean;
  /** Until then, its next write is not checked. */
  burstEndsMs: number;
}

const appenders = new WeakMap<Fid, Appender>();
/** By qid.path: the end of the last append that had to wait. The next one must not measure the file before it. */
const turns = new WeakMap<Engine, Map<U64, Promise<unknown>>>();

/** Starts to watch a file that 9pfuse has just opened or created. */
export function watchAppends(fid: Fid): void {
  if (fid.use.kind !== "open") return;
  const { flags } = fid.use;
  if (!canWrite(flags) || flags & (O.TRUNC | O.APPEND)) return;
  appenders.set(fid, {
    isMovable: !canRead(flags),
    end: undefined,
    isMoved: false,
    sizeAtOpen: inodes.get(fid)?.size,
    continuesFile: false,
    writesLines: true,
    isFar: false,
    burstEndsMs: 0,
  });
}

/** For O_TRUNC, the kernel opens a file and then truncates it by another fid. Its writer is `>`, and behaves as on a disk. */
export function noteTruncated(session: Session, fid: Fid): void {
  const inode = inodes.get(fid);
  const opened = session.fids.get(inode?.opens.at(-1) ?? -1);
  if (opened && inodes.get(opened) === inode && appenders.get(opened)?.end === undefined) {
    appenders.delete(opened);
  }
}

/** A program that reads its file chooses its offsets. */
export function noteRead(fid: Fid): void {
  if (appenders.get(fid)?.isMoved === false) appenders.delete(fid);
}

/** Writes at the offset, or at the real end of the file if the write is an append. */
export function writeAppending(
  fid: Fid,
  offset: number,
  data: Uint8Array,
  request: SessionRequest,
): MaybePromise<number> {
  const { engine, server } = request.session;
  const { node, handle } = fid;
  const appender = appenders.get(fid);
  if (!appender) return server.write!(node, handle, offset, data, request);
  const inode = inodes.get(fid)!;
  const believed = inode.size;
  const isStored = looksStored(server.qid(node));
  const isFirst = appender.end === undefined;
  // Programs that write in place mostly do so at 0, so that counts only if the file was empty at the open.
  const mayAppend = offset === believed ||
    (offset > 0 || !appender.sizeAtOpen) && inode.mayAppendAt(offset) && isText(data);
  const isLine = data.length < PIECE_BYTES && data.at(-1) === NEWLINE;
  if (isFirst) appender.continuesFile = mayAppend && (offset > 0 || appender.sizeAtOpen === 0);
  appender.writesLines &&= isLine;
  // The first write of a file's creator is left out, since every copy of a short text would pay for it.
  const isLog = isStored && (appender.continuesFile || appender.writesLines && !isFirst) && isText(data);
  const write = (at: number, bytes: Uint8Array, isAtEnd = false) => {
    // The length may come from a cache, and another program may append before the write arrives.
    request.appends = appender.isMovable && isAtEnd && (isLog || isStored && appender.isMoved);
    return then(server.write!(node, handle, at, bytes, request), (count) => {
      appender.end = offset + count;
      appender.burstEndsMs = appender.isFar && count >= PIECE_BYTES ? performance.now() + BURST_MS : 0;
      return count;
    });
  };
  // Asking another machine for the length before each piece would halve the speed of a copy.
  const isBurst = offset === appender.end && !appender.isMoved && !isLog &&
    performance.now() < appender.burstEndsMs;
  if (isBurst || data.length === 0) return write(offset, data);

  const writeAt = (size: number, bytes: Uint8Array): MaybePromise<number> => {
    if (size === offset) return write(offset, bytes, true);
    if (size === 0 && !isStored) {
      // This may be an empty value. A control file or a stream still has no length at its second write.
      if (appender.end === undefined && offset === believed) {
        return write(moveToEnd(appender, offset, 0), bytes);
      }
      appenders.delete(fid);
      return write(offset, bytes);
    }
    const copy = bytes.slice();
    return placeOf(fid, appender, { offset, data: copy, size, mayAppend }, request).then((at) =>
      write(at, copy, at === size)
    );
  };
  const measure = (bytes: Uint8Array): MaybePromise<number> => {
    // Without the hint `appends`, nothing else would notice that the cached length is out of date.
    request.needsCurrentLength = isLog && !appender.isMovable;
    const attr = server.getattr(node, handle, request);
    appender.isFar = attr instanceof Promise;
    const kept = appender.isFar ? bytes.slice() : bytes;
    return then(attr, ({ size }) => writeAt(size, kept));
  };
  // The writers of a key each have their own copy, and a write to a stream may wait for long.
  if (!isStored) return measure(data);
  const table = turns.getOrInsertComputed(engine, () => new Map());
  const file = server.qid(node).path;
  const written = table.get(file)?.then(measure.bind(undefined, data.slice())) ?? measure(data);
  if (written instanceof Promise) {
    const turn: Promise<unknown> = written.catch(() => {}).then(() =>
      table.get(file) === turn && table.delete(file)
    );
    table.set(file, turn);
  }
  return written;
}

interface Write {
  readonly offset: number;
  readonly data: Uint8Array;
  /** The file's real length. */
  readonly size: number;
  /** The offset is a length that the kernel may believe. */
  readonly mayAppend: boolean;
}

/** The offset for a write that is not at the real end of its file. */
async function placeOf(
  fid: Fid,
  appender: Appender,
  { offset, data, size, mayAppend }: Write,
  request: SessionRequest,
): Promise<number> {
  if (appender.isMoved) {
    if (mayAppend || offset === appender.end) return size;
    throw refusal(offset, size);
  }
  const inPlace = () => {
    appenders.delete(fid);
    return offset;
  };
  if (!mayAppend) return inPlace();
  const there = offset < size ? await bytesAt(fid, offset, data.length, request) : undefined;
  if (there?.every((byte) => byte === 0)) return inPlace();
  // Two copies of one file write the same pieces, whereas two logs may well have the same line.
  if (data.at(-1) !== NEWLINE && there?.every((byte, i) => byte === data[i])) return inPlace();
  if (!isText(data)) throw refusal(offset, size);
  return moveToEnd(appender, offset, size);
}

/** Returns the offset to write at, or throws for a descriptor whose writes must stay where they are. */
function moveToEnd(appender: Appender, offset: number, size: number): number {
  if (!appender.isMovable) throw refusal(offset, size);
  appender.isMoved = true;
  return size;
}

function isText(data: Uint8Array): boolean {
  return data.includes(NEWLINE) && !data.includes(0);
}

/** The bytes that a write would replace. Undefined if its user may not read them. */
function bytesAt(
  { node }: Fid,
  offset: number,
  count: number,
  request: SessionRequest,
): MaybePromise<Uint8Array | undefined> {
  const { server } = request.session;
  return recover<Uint8Array | undefined>(async () => {
    const handle = await server.open?.(node, O.RDONLY, request);
    try {
      const into = new Uint8Array(count);
      const read = await server.read!(node, handle, offset, into, request);
      const bytes = typeof read === "number" ? into.subarray(0, read) : read.slice();
      return bytes.length > 0 ? bytes : undefined;
    } finally {
      await server.close?.(node, handle, request);
    }
  }, () => undefined);
}

function refusal(offset: number, size: number): NineError {
  return new NineError(
    "ESTALE",
    `Another program has changed the file's length to ${size}, and 9pfuse does not say whether the write at ${offset} ` +
      "is an append: open the file again, or mount without --with",
  );
}
