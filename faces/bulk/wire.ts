/**
 * The stream of a `Bulk`. After the server's greeting, both sides send frames: size[4], and that many bytes of whole messages.
 * Each request gets one answer, in order. Numbers and strings are those of 9P.
 *
 *     request   kind[1] path[s], and the fields of its kind
 *     answer    errno[4] reason[s], or 0[4] and the result of the request's kind
 */
import { Reader, type Writer } from "../../9p/client_only.ts";
import type { Timestamp } from "../../9p/mod.ts";
import { FrameReader } from "../../lib/frame_reader.ts";
import { NineError, withoutStack } from "../../os/mod.ts";
import type { BulkChange, BulkEntry, Expected, Listed, Wanted } from "./bulk.ts";

/** Followed by one byte: 1 if the directory's server answers without waiting, else 0. */
export const GREETING = "lux9 bulk 1\n";
/** A frame is sent once it has this size. */
export const FRAME_BYTES = 128 * 1024;
const FRAME_BYTES_MAX = 4 * 1024 * 1024;

/** `next` asks for a page of the last `list`. An empty page is the end. */
export const Kind = {
  put: 1,
  get: 2,
  change: 3,
  rename: 4,
  remove: 5,
  removeTree: 6,
  list: 7,
  next: 8,
  sync: 9,
} as const;

const Has = { mode: 1, atime: 2, mtime: 4, xattrs: 8, bytes: 16, target: 32 } as const;
/** In the place of a length, for an attribute that is to be removed. */
const NO_VALUE = 0xffff_ffff;

type Fields = BulkChange & Pick<BulkEntry, "bytes" | "target">;

export function frameReader(): FrameReader<Reader> {
  return new FrameReader({
    headBytes: 4,
    payloadBytes(head) {
      const bytes = head.getUint32(0, true);
      if (bytes <= FRAME_BYTES_MAX) return bytes;
      throw new NineError("EPROTO", `A frame of ${bytes} bytes; the limit is ${FRAME_BYTES_MAX}`);
    },
    frame: (_, payload) => new Reader(payload),
  });
}

/** Call before each message. */
export function beginMessage(out: Writer): void {
  out.ensure(0);
  if (out.length === 0) out.u32(0);
}

/** The frame of the messages so far. The writer is empty afterwards. */
export function takeFrame(out: Writer): Uint8Array {
  out.patch32(0, out.length - 4);
  const frame = out.written().slice();
  out.clear();
  return frame;
}

export function checkRead(from: Reader): void {
  if (from.malformed) throw new NineError("EPROTO", "A message of a bulk stream ends too early");
}

/** has[1] mode[4]? atime[12]? mtime[12]? (count[4] count*(name[s] size[4] value))? (size[4] bytes)? target[s]? */
export function writeFields(out: Writer, { mode, atime, mtime, xattrs, bytes, target }: Fields): void {
  out.u8(
    (mode === undefined ? 0 : Has.mode) | (atime ? Has.atime : 0) | (mtime ? Has.mtime : 0) |
      (xattrs ? Has.xattrs : 0) | (bytes ? Has.bytes : 0) | (target === undefined ? 0 : Has.target),
  );
  if (mode !== undefined) out.u32(mode);
  if (atime) writeTime(out, atime);
  if (mtime) writeTime(out, mtime);
  if (xattrs) {
    out.u32(xattrs.size);
    for (const [name, value] of xattrs) {
      out.string(name);
      if (value) writeBytes(out, value);
      else out.u32(NO_VALUE);
    }
  }
  if (bytes) writeBytes(out, bytes);
  if (target !== undefined) out.string(target);
}

export function readFields(from: Reader): Fields {
  const has = from.u8();
  return {
    mode: has & Has.mode ? from.u32() & 0xffff : undefined,
    atime: has & Has.atime ? readTime(from) : undefined,
    mtime: has & Has.mtime ? readTime(from) : undefined,
    xattrs: has & Has.xattrs ? readXattrs(from) : undefined,
    bytes: has & Has.bytes ? from.bytes(from.u32()) : undefined,
    target: has & Has.target ? from.string() : undefined,
  };
}

function writeBytes(out: Writer, bytes: Uint8Array): void {
  out.u32(bytes.byteLength);
  out.bytes(bytes);
}

function writeTime(out: Writer, { sec, nsec }: Timestamp): void {
  out.u64(sec);
  out.u32(nsec);
}

function readTime(from: Reader): Timestamp {
  const time = { sec: from.i64(), nsec: from.u32() };
  if (time.nsec >= 1e9) from.malformed = true;
  return time;
}

function readXattrs(from: Reader): Map<string, Uint8Array | null> {
  const xattrs = new Map<string, Uint8Array | null>();
  for (let count = from.u32(); count > 0 && !from.malformed; count--) {
    const [name, size] = [from.string(), from.u32()];
    xattrs.set(name, size === NO_VALUE ? null : from.bytes(size));
  }
  return xattrs;
}

/** size[8] id[8] version[4] fields */
export function writeEntry(out: Writer, entry: BulkEntry): void {
  out.u64(entry.size);
  out.exact64(entry.id);
  out.u32(entry.version);
  writeFields(out, entry);
}

export function readEntry(from: Reader, path: string): BulkEntry {
  const [size, id, version] = [from.u64(), from.exact64(), from.u32()];
  const { mode, atime, mtime, xattrs, bytes, target } = readFields(from);
  if (mode === undefined || !atime || !mtime || xattrs?.values().some((value) => !value)) {
    from.malformed = true;
  }
  return { path, mode, size, atime, mtime, id, version, target, bytes, xattrs } as BulkEntry;
}

/** A page is count[4] count*(path[s] answer). */
export function readPage(from: Reader): Listed[] {
  const page: Listed[] = [];
  for (let count = from.u32(); count > 0 && !from.malformed; count--) {
    const path = from.string();
    const failure = readFailure(from);
    page.push(failure ? { path, failure } : readEntry(from, path));
  }
  return page;
}

export function readFailure(from: Reader): NineError | undefined {
  const errno = from.u32();
  return errno === 0 ? undefined : withoutStack(errno, from.string());
}

/** 0[1] for none, 1[1] for absent, or 2[1] id[8] version[4] */
export function writeExpected(out: Writer, expected: Expected | undefined): void {
  out.u8(expected === undefined ? 0 : expected === "absent" ? 1 : 2);
  if (typeof expected !== "object") return;
  out.exact64(expected.id);
  out.u32(expected.version);
}

export function readExpected(from: Reader): Expected | undefined {
  const kind = from.u8();
  return kind === 0 ? undefined : kind === 1 ? "absent" : { id: from.exact64(), version: from.u32() };
}

export function writeWanted(out: Writer, { contents, xattrs }: Wanted = {}): void {
  out.u8((contents ? Has.bytes : 0) | (xattrs ? Has.xattrs : 0));
}

export function readWanted(from: Reader): Wanted {
  const bits = from.u8();
  return { contents: (bits & Has.bytes) !== 0, xattrs: (bits & Has.xattrs) !== 0 };
}
