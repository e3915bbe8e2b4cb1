import { reasonOf } from "../../../os/mod.ts";
import type { FileInput, Input } from "../../wasi/mod.ts";
import { RunStop } from "./stop.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";

/** Asks the main isolate for at most `count` bytes of the input. They are gone with the next call. */
type Ask = (offset: number, count: number) => Uint8Array;
/** All of a short input, or the way to its pieces. */
export type InputSource = Uint8Array | Ask;

const CHUNK_BYTES = 256 * 1024;
/** The shortest request after a seek. Fewer bytes would take as long. */
const SEEK_BYTES = 16 * 1024;

/** Follows the reading of a stream. */
export interface StreamWatcher {
  /** The guest reads on and on, and the last answer has been copied, so the next chunk can be fetched. */
  onChunk(): void;
  onEnd(): void;
}

/** A guest's standard input: a regular file if `seekableBytes` is its size, else a stream. */
export function guestInput(
  source: InputSource,
  seekableBytes: number | undefined,
  watcher?: StreamWatcher,
): Input | FileInput {
  const readAt = source instanceof Uint8Array
    ? (into: Uint8Array, offset: number) => readBytes(source, offset, into)
    : seekableBytes === undefined
    ? chunked(source, CHUNK_BYTES, watcher)
    : chunked(source, SEEK_BYTES);
  if (seekableBytes !== undefined) {
    return { size: seekableBytes, readAt: (into, at) => at < seekableBytes ? readAt(into, at) : 0 };
  }
  let position = 0;
  return {
    read(into) {
      const count = readAt(into, position);
      position += count;
      if (count === 0 && into.length > 0) watcher?.onEnd();
      return count;
    },
  };
}

/** Reads in order and nothing beyond the range, which lets the node verify the file that the range holds. */
export function readRange(source: InputSource, start: number, end: number): Uint8Array {
  if (source instanceof Uint8Array) return source.subarray(start, end);
  const bytes = new Uint8Array(end - start);
  for (let done = 0; done < bytes.length;) {
    const piece = orStop(() => source(start + done, Math.min(CHUNK_BYTES, bytes.length - done)));
    if (piece.length === 0) throw new RunStop("input", `A file of ${bytes.length} bytes ended after ${done}`);
    bytes.set(piece, done);
    done += piece.length;
  }
  return bytes;
}

/** Reads in chunks, which double while the guest reads in order or skips little, as from header to header. The last one is kept. */
function chunked(ask: Ask, firstBytes: number, watcher?: StreamWatcher): FileInput["readAt"] {
  let buffer = new Uint8Array(0);
  let chunk = buffer;
  let start = 0;
  let end = Infinity;
  return (into, offset) => {
    if (into.length === 0 || offset >= end) return 0;
    if (offset < start || offset >= start + chunk.length) {
      const ahead = offset >= start && offset < start + 2 * chunk.length ? 2 * chunk.length : 0;
      const raw = orStop(() => ask(offset, Math.min(CHUNK_BYTES, Math.max(firstBytes, ahead, into.length))));
      if (raw.length > buffer.length) buffer = new Uint8Array(raw.length);
      chunk = buffer.subarray(0, readBytes(raw, 0, buffer));
      start = offset;
      if (raw.length === 0) end = offset;
      else if (offset > 0) watcher?.onChunk();
    }
    return readBytes(chunk, offset - start, into);
  };
}

/** Ends the run if the input cannot be read. */
export function orStop(read: () => Uint8Array): Uint8Array {
  try {
    return read();
  } catch (thrown) {
    if (thrown instanceof RunStop) throw thrown;
    // To go on with half of the input would give half of a result.
    throw new RunStop("input", `The input could not be read: ${reasonOf(thrown)}`);
  }
}
