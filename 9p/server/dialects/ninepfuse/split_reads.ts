/**
 * With the mount option max_read, the kernel behind 9pfuse splits a long read(2), and asks for the next piece whenever one
 * comes back full. That is right for a stored file. On a stream, the further request would wait while the program lacks the
 * bytes so far, join two messages, or acknowledge a message that nobody has seen.
 *
 * Nothing tells that request from a new read(2), so a stream gives one byte less than a full piece. A message must arrive
 * whole, so after one that fills its last piece, the next request gets EINTR. The kernel drops the error and returns the
 * message. A program whose buffer ends exactly there sees an interrupted read instead, and loses nothing by repeating it.
 */
import { Errno, errnoOf, NineError } from "../../../../os/mod.ts";
import { MESSAGES_XATTR, READS_XATTR } from "../../../xattrs.ts";
import type { Fid } from "../../fid.ts";
import type { Request } from "../../request.ts";
import { inodes } from "./kernel_inode.ts";

/** The kernel accepts no smaller max_read, so a shorter request ends its read(2). */
const PIECE_BYTES_MIN = 4096;

type Kind = "finite" | "bytes" | "queue" | "datagrams";

interface Stream {
  readonly kind: Kind;
  isAfterFullMessage: boolean;
}

const streams = new WeakMap<Fid, Stream>();

/** Whether a read of a file without a version must go through `readPiece`. */
export function mayBeContinued(fid: Fid, count: number): boolean {
  const stream = streams.get(fid);
  return stream?.kind !== "finite" && (count >= PIECE_BYTES_MIN || stream?.isAfterFullMessage === true);
}

/** `read` reads up to that many bytes at the request's offset. */
export async function readPiece(
  fid: Fid,
  count: number,
  request: Request,
  read: (count: number) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const stream = streams.get(fid) ?? await learnStream(fid, request);
  if (stream.isAfterFullMessage) {
    stream.isAfterFullMessage = false;
    throw new NineError("EINTR", "The message has ended with a full piece: read again for the next one");
  }
  if (stream.kind === "finite") return await read(count);
  if (stream.kind === "bytes") return await read(count - 1);
  // A queue is read by offsets, so one more byte consumes nothing, and tells whether the message goes on.
  const bytes = await read(stream.kind === "queue" ? count + 1 : count);
  stream.isAfterFullMessage = bytes.length === count;
  return bytes.subarray(0, count);
}

/** Whether an open file without a version has fixed contents, so that a read neither consumes nor waits for an event. */
export async function hasFixedContents(fid: Fid, request: Request): Promise<boolean> {
  return (streams.get(fid) ?? await learnStream(fid, request)).kind === "finite";
}

async function learnStream(fid: Fid, request: Request): Promise<Stream> {
  const stream = { kind: await kindOf(fid, request), isAfterFullMessage: false };
  streams.set(fid, stream);
  return stream;
}

async function kindOf(fid: Fid, request: Request): Promise<Kind> {
  const attribute = async (name: string) => {
    try {
      const value = await request.session.server.getxattr?.(fid.node, name, request);
      return value && new TextDecoder().decode(value);
    } catch (thrown) {
      if (request.signal.aborted || errnoOf(thrown) === Errno.ENOTCONN) throw thrown;
    }
  };
  const reads = await attribute(READS_XATTR);
  if (reads === "finite" || reads === undefined && inodes.get(fid)?.size) return "finite";
  if (reads === "queue" || reads === "endless-queue") return "queue";
  return reads === "stream" && await attribute(MESSAGES_XATTR) !== undefined ? "datagrams" : "bytes";
}
