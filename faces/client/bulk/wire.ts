/**
 * The stream of a `Bulk`. After the server's greeting, both sides send frames: size[4], and that many bytes of whole messages.
 * Each request gets one answer, in order. Numbers and strings are those of 9P.
 *
 *     request   kind[1] path[s], and an entry for `create` and `change`
 *     answer    errno[4] reason[s], or 0[4] with isGone[1] for `removeTree` and a page for `next`
 */
import { Reader, type Writer } from "../../../9p/client_only.ts";
import type { Timestamp } from "../../../9p/mod.ts";
import { FrameReader } from "../../../lib/io/frame_reader.ts";
import { NineError, withoutStack } from "../../../os/mod.ts";
import { CONTENT_BYTES_MAX, type Listed, type NewEntry } from "./bulk.ts";
import { checkPath } from "./paths.ts";

/** Followed by one byte: 1 if the directory's server answers without waiting, else 0. */
export const GREETING = "lux9 bulk 1\n";
/** A frame is sent once it has this size. */
export const FRAME_BYTES = 128 * 1024;
const FRAME_BYTES_MAX = 4 * 1024 * 1024;

/** `next` asks for a page of the last `list`. An empty page is the end. */
export const Kind = { create: 1, change: 2, removeTree: 3, list: 4, next: 5 } as const;

const Has = { atime: 1, mtime: 2, bytes: 4, target: 8 } as const;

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

/** mode[2] has[1] atime[12]? mtime[12]? (count[4] bytes[count])? target[s]? */
export function writeEntry(out: Writer, { mode, atime, mtime, bytes, target }: NewEntry): void {
  if (bytes && bytes.byteLength > CONTENT_BYTES_MAX) {
    throw new NineError("EFBIG", `Contents of ${bytes.byteLength} bytes; the limit is ${CONTENT_BYTES_MAX}`);
  }
  out.u16(mode);
  out.u8(
    (atime ? Has.atime : 0) | (mtime ? Has.mtime : 0) | (bytes ? Has.bytes : 0) |
      (target === undefined ? 0 : Has.target),
  );
  if (atime) writeTime(out, atime);
  if (mtime) writeTime(out, mtime);
  if (bytes) {
    out.u32(bytes.byteLength);
    out.bytes(bytes);
  }
  if (target !== undefined) out.string(target);
}

export function readEntry(from: Reader): NewEntry {
  const mode = from.u16();
  const has = from.u8();
  return {
    mode,
    atime: has & Has.atime ? readTime(from) : undefined,
    mtime: has & Has.mtime ? readTime(from) : undefined,
    bytes: has & Has.bytes ? from.bytes(from.u32()) : undefined,
    target: has & Has.target ? from.string() : undefined,
  };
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

/** A page is count[4] count*(path[s] errno[4] reason[s] | path[s] 0[4] size[8] entry). */
export function readPage(from: Reader): Listed[] {
  const page: Listed[] = [];
  for (let count = from.u32(); count > 0 && !from.malformed; count--) {
    const path = from.string();
    const failure = readFailure(from);
    // A node must not lead its client out of the directory.
    checkPath(path);
    page.push(failure ? { path, failure } : { path, size: from.u64(), ...readEntry(from) });
  }
  return page;
}

export function readFailure(from: Reader): NineError | undefined {
  const errno = from.u32();
  return errno === 0 ? undefined : withoutStack(errno, from.string());
}
