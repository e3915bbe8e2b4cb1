import { ioBuffer } from "../../lib/io/io_buffer.ts";
import { DISCARD_XATTR, mayTakeMessages, MESSAGES_XATTR } from "../xattrs.ts";
import type { RemoteFile } from "./remote_file.ts";
import { requestsAhead } from "./reading.ts";

/** Where bytes come from, as `Deno.stdin` and open files have it: null is the end. */
export interface Source {
  read(into: Uint8Array): Promise<number | null>;
}

/** A buffer for a request of a source whose amount nobody knows, bytes. */
const PART_BYTES_MAX = 512 * 1024;
const NEWLINE = 0x0a;
/** The smallest part that is left out of a sparse file, bytes. */
export const HOLE_BYTES = 64 * 1024;

/**
 * Writes all of `data` at `offset`, several requests at a time where the file takes them in any order. `data` must stay
 * as it is until the promise settles.
 */
export async function writeAll(
  file: RemoteFile,
  offset: number,
  data: Uint8Array,
  signal?: AbortSignal,
): Promise<void> {
  const window = new Window(file, file.iounit, signal);
  try {
    for (let done = 0; done < data.byteLength; done += file.iounit) {
      await window.put(offset + done, data.subarray(done, done + file.iounit));
    }
  } finally {
    await window.settled();
  }
  window.throwIfFailed();
}

export interface WriteHints {
  /** How much is expected, bytes; absent or 0 where nobody knows. */
  readonly size?: number;
  /** Leaves parts unwritten that are all zeros: the file has none there. Its end may be one of them. */
  readonly isSparse?: boolean;
}

/** Writes what the source gives until its end, from `offset` on. The number of bytes. */
export async function writeFrom(
  file: RemoteFile,
  offset: number,
  source: Source,
  signal?: AbortSignal,
  onWritten: (bytes: number) => void = () => {},
  { size: expected = 0, isSparse = false }: WriteHints = {},
): Promise<number> {
  const takesMessages = await isMessageFile(file, signal);
  // One byte more than there is, as the source may have grown: a small file needs no large buffer.
  const most = takesMessages
    ? PART_BYTES_MAX
    : isSparse
    ? HOLE_BYTES
    : expected > 0
    ? expected + 1
    : PART_BYTES_MAX;
  const size = Math.min(file.iounit, PART_BYTES_MAX, most);
  const window = new Window(file, size, signal);
  const spare: Uint8Array[] = [];
  let at = offset;
  try {
    while (true) {
      signal?.throwIfAborted();
      const into = spare.pop() ?? ioBuffer(size);
      const count = await (takesMessages ? readMessage(source, into) : source.read(into));
      if (count === null) break;
      if (count === 0) continue;
      if (isSparse && !takesMessages && isZero(into, count)) {
        spare.push(into);
        onWritten(count);
        at += count;
        continue;
      }
      await window.put(at, into.subarray(0, count), () => {
        spare.push(into);
        onWritten(count);
      });
      at += count;
      // The source has ended, and a terminal says so only once.
      if (takesMessages && count < size && into[count - 1] !== NEWLINE) break;
    }
  } finally {
    await window.settled();
  }
  window.throwIfFailed();
  return at - offset;
}

async function isMessageFile(file: RemoteFile, signal: AbortSignal | undefined): Promise<boolean> {
  return mayTakeMessages(file.qid) && file.client.dialect === "9P2000.L" &&
    await file.getxattr(MESSAGES_XATTR, signal).then(() => true, () => false);
}

/** A pipe delivers a text in any pieces. This reads on until a piece ends a line, the source ends, or `into` is full. */
async function readMessage(source: Source, into: Uint8Array): Promise<number | null> {
  let count = 0;
  while (count < into.length && into[count - 1] !== NEWLINE) {
    const more = await source.read(into.subarray(count));
    if (more === null) return count || null;
    count += more;
  }
  return count;
}

/** Whether the first `count` bytes are zeros. `bytes` begins at a multiple of 4 in its buffer. */
export function isZero(bytes: Uint8Array, count: number): boolean {
  const words = new Uint32Array(bytes.buffer, bytes.byteOffset, count >>> 2);
  for (let i = 0; i < words.length; i++) if (words[i] !== 0) return false;
  for (let i = words.length * 4; i < count; i++) if (bytes[i] !== 0) return false;
  return true;
}

/** The writes that are under way. The first failure is thrown, by the next `put` or at the end. */
class Window {
  readonly #most: number;
  readonly #underWay = new Set<Promise<void>>();
  #failure: { readonly thrown: unknown } | undefined;

  constructor(readonly file: RemoteFile, partBytes: number, readonly signal: AbortSignal | undefined) {
    // Writes to append-only files, streams and control files (version 0, rule R20) must stay in order.
    this.#most = file.appends || file.qid.version === 0 ? 1 : requestsAhead(partBytes);
  }

  async put(offset: number, part: Uint8Array, done: () => void = () => {}): Promise<void> {
    this.throwIfFailed();
    const write = this.#write(offset, part).then(done).catch((thrown) => {
      this.#failure ??= { thrown };
    }).finally(() => this.#underWay.delete(write));
    this.#underWay.add(write);
    if (this.#underWay.size >= this.#most) await Promise.race(this.#underWay);
  }

  async #write(offset: number, part: Uint8Array): Promise<void> {
    for (let done = 0; done < part.byteLength;) {
      done += await this.file.write(offset + done, part.subarray(done), this.signal);
    }
  }

  async settled(): Promise<void> {
    await Promise.all(this.#underWay);
  }

  throwIfFailed(): void {
    if (this.#failure) throw this.#failure.thrown;
  }
}

/** Tells a server that stores a file at its close not to do so. Call it just before the close, which need not wait for it. */
export function discardDraft(file: RemoteFile): void {
  if (file.qid.version !== 0 || file.client.dialect !== "9P2000.L") return;
  // The answer is always an error: there is no such attribute.
  file.getxattr(DISCARD_XATTR).catch(() => {});
}

/** Waits for the writing of a file's whole contents. If this side gives up, as at a time-out, the part is not stored. */
export async function wholeOrDiscarded<T>(
  file: RemoteFile,
  writing: Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  try {
    return await writing;
  } catch (thrown) {
    // The server knows of a write that it has refused.
    const isRefusal = (thrown as { replyNumber?: number } | null)?.replyNumber !== undefined;
    if (signal?.aborted || !isRefusal) discardDraft(file);
    throw thrown;
  }
}
