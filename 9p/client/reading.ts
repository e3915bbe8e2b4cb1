import type { RemoteFile } from "./remote_file.ts";
import { onAbort } from "../../lib/async/or_aborted.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";
import { MESSAGE_BYTES_MAX, READS_XATTR } from "../xattrs.ts";

/** Read-ahead, in bytes and requests. */
const AHEAD_BYTES = 4 * 1024 * 1024;
const AHEAD_REQUESTS_MAX = 32;
/** The size of a read if the file's size is unknown. */
const BLIND_BYTES = 64 * 1024;

export interface ReadOptions {
  /** Where to start, bytes. */
  readonly offset?: number;
  /**
   * The file's size as getattr gave it. Requests below it go out ahead, several at a time; the rest one at a time, since
   * what a stream or a control file gives depends on how often it is asked.
   */
  readonly size?: number;
  readonly signal?: AbortSignal;
}

/** How many requests of `count` bytes to have under way. */
export function requestsAhead(count: number): number {
  return Math.min(AHEAD_REQUESTS_MAX, Math.max(2, Math.ceil(AHEAD_BYTES / count)));
}

interface Ahead {
  readonly offset: number;
  readonly into: Uint8Array;
  readonly count: Promise<number>;
}

/**
 * The file's contents in order, to its end. A piece is a view that dies when the next one is asked for. The file is open
 * for reading. Short answers are completed, and what the file has grown by meanwhile comes too.
 */
export async function* pieces(file: RemoteFile, options: ReadOptions = {}): AsyncGenerator<Uint8Array> {
  const { offset = 0, size = 0, signal } = options;
  const known = Math.max(0, size - offset);
  // One byte more than there is: a short answer is then the end, without another request.
  const most = Math.min(file.iounit, known > 0 ? known + 1 : BLIND_BYTES);
  const ahead = requestsAhead(most);
  const spare: Uint8Array[] = [];
  const asked: Ahead[] = [];
  const ask = (at: number): Ahead => {
    const into = spare.pop() ?? new Uint8Array(most);
    const count = file.read(at, into, signal);
    count.catch(() => {});
    return { offset: at, into, count };
  };
  let next = offset;
  try {
    while (true) {
      while (asked.length < ahead && next < size) {
        asked.push(ask(next));
        next += most;
      }
      const first = asked.shift() ?? ask(next);
      let at = first.offset;
      let count = await first.count;
      while (true) {
        if (count === 0) return;
        at += count;
        yield first.into.subarray(0, count);
        const missing = first.offset + most - at;
        if (missing === 0) break;
        // Short at the known end is the end. Before it, or where no end is known, the rest is asked for.
        if (known > 0 && at >= size && asked.length === 0) return;
        if (known === 0) break;
        count = await file.read(at, first.into.subarray(0, missing), signal);
      }
      spare.push(first.into);
      next = Math.max(next, at);
    }
  } finally {
    await Promise.allSettled(asked.map(({ count }) => count));
  }
}

/** Fills `into` from `offset` by as many requests as it takes, several at a time. The number read, less at the end. */
export async function readInto(
  file: RemoteFile,
  offset: number,
  into: Uint8Array,
  signal?: AbortSignal,
): Promise<number> {
  let done = 0;
  for await (const piece of pieces(file, { offset, size: offset + into.byteLength, signal })) {
    const part = piece.subarray(0, into.byteLength - done);
    into.set(part, done);
    done += part.byteLength;
    if (done === into.byteLength) break;
  }
  return done;
}

/** The default size limit. */
const WHOLE_BYTES_MAX = 64 * 1024 * 1024;
/** How long the rest of a generated file may take after the caller's signal has aborted. */
const REST_MS = 1000;
/** No connection cuts a read shorter than this, whatever its msize is. */
const UNCUT_BYTES = 200;

interface Reading {
  readonly file: RemoteFile;
  readonly path: string;
  readonly most: number;
  readonly signal: AbortSignal | undefined;
}

/** The contents of an open file. An abort does not throw away bytes that the server cannot give again. */
export async function readWhole(
  file: RemoteFile,
  path: string,
  bytesMax: number | undefined,
  signal: AbortSignal | undefined,
): Promise<Uint8Array> {
  const reading = { file, path, most: bytesMax ?? WHOLE_BYTES_MAX, signal };
  const { size, mode } = await file.getattr(signal);
  // The question costs round trips. A limit matters only for a queue, whose files are the owner's alone.
  const mayEndEarly = signal !== undefined || bytesMax !== undefined && (mode & 0o777) === 0o400;
  switch (mayEndEarly && size === 0 && file.qid.version === 0 && await readsOf(file, signal)) {
    case "queue":
      return await readQueue(reading);
    case "endless-queue":
      throw new NineError(
        "EINVAL",
        `${
          JSON.stringify(path)
        } never ends, so its messages would be lost: read next or drain, or use QueueReader`,
      );
    case "finite":
      return await readGenerated(reading);
    default:
      return await readRest(reading, size);
  }
}

async function readsOf(file: RemoteFile, signal: AbortSignal | undefined): Promise<string | undefined> {
  if (file.client.dialect !== "9P2000.L") return undefined;
  // Servers refuse unknown attributes with various errors. After an abort or a lost connection, the first read fails too.
  const value = await file.getxattr(READS_XATTR, signal).catch(() => undefined);
  return value && new TextDecoder().decode(value);
}

async function readRest(reading: Reading, size: number, first?: Uint8Array): Promise<Uint8Array> {
  const { file, most, signal } = reading;
  const parts = first ? [first] : [];
  let total = first?.length ?? 0;
  for await (const piece of pieces(file, { offset: total, size, signal })) {
    total += piece.byteLength;
    if (total > most) break;
    parts.push(piece.slice());
  }
  if (total > most) throw tooLarge(reading);
  return concatenate(parts);
}

/** The server has done its work at the first read, so the caller gets the result even if the time has just run out. */
async function readGenerated(reading: Reading): Promise<Uint8Array> {
  const { file, signal } = reading;
  const first = await file.readBytes(0, file.iounit, signal);
  if (first.length === 0) return first;
  const later = new AbortController();
  using timers = new DisposableStack();
  using _listener = onAbort(signal, () => timers.use(setTimeout(() => later.abort(signal!.reason), REST_MS)));
  return await readRest({ ...reading, signal: later.signal }, 0, first);
}

/** Returns every message that may have been acknowledged. At an abort or the limit, the others stay in the queue. */
async function readQueue(reading: Reading): Promise<Uint8Array> {
  const { file, most, signal } = reading;
  let message = await readMessage(file, 0, signal);
  if (message.length > most) throw tooLarge(reading);
  const taken: Uint8Array[] = [];
  for (let total = 0; message.length > 0 && total + message.length <= most;) {
    taken.push(message);
    total += message.length;
    // If the acknowledgement fails, the message is at worst delivered twice.
    message = await readMessage(file, total).catch(() => new Uint8Array());
    if (signal?.aborted) break;
  }
  return concatenate(taken);
}

/**
 * The whole message that begins at `offset` of a queue's open file; empty at the file's end. This acknowledges the message
 * before it, and never this one. `signal` cancels only the wait for the first bytes.
 */
export async function readMessage(
  file: RemoteFile,
  offset: number,
  signal?: AbortSignal,
): Promise<Uint8Array> {
  let message = await file.readBytes(offset, MESSAGE_BYTES_MAX, signal);
  while (message.length >= UNCUT_BYTES && message.length <= MESSAGE_BYTES_MAX) {
    // A read behind the last byte would be the acknowledgement, so that byte is read again.
    const rest = await file.readBytes(offset + message.length - 1, MESSAGE_BYTES_MAX);
    if (rest.length <= 1) break;
    message = concatenate([message, rest.subarray(1)]);
  }
  return message;
}

function tooLarge({ path, most }: Reading): NineError {
  return new NineError(
    "EFBIG",
    `${JSON.stringify(path)} has more than the ${most} bytes that are allowed here`,
  );
}
