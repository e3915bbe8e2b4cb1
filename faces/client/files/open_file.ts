import { NineError, O, type RemoteFile, type Tree } from "../../../9p/mod.ts";
import { type FileInfo, infoOf } from "./info.ts";

/** Just below what a 9P connection of the node holds without asking its budget. */
const PIECE_BYTES = 250 * 1024;
const READS_AT_ONCE = 3;
/** Of one connection. Each holds the pieces that it has read ahead. */
const STREAMS_MAX = 128;
const streaming = new WeakMap<object, Set<OpenFile>>();

/** A regular file that is open for reading. It keeps its contents when another file takes its name. */
export class OpenFile {
  private constructor(readonly file: RemoteFile, readonly info: FileInfo) {}

  /** EISDIR for a directory, EINVAL for a device, fifo or socket. */
  static async open(tree: Tree, path: string): Promise<OpenFile> {
    const file = await tree.walk(path, { follow: true });
    try {
      if (file.isDirectory) throw new NineError("EISDIR", `${path} is a directory`);
      // Opening a fifo would wait.
      if (file.qid.version === 0) checkRegular(infoOf(path, await file.getattr()));
      const [, early] = await Promise.all([file.open(O.RDONLY), file.getattr()]);
      // An open that waits, as for a computed file, is answered last and may bring another version.
      const attr = early.qid.version === file.qid.version ? early : await file.getattr();
      return new OpenFile(file, checkRegular(infoOf(path, attr)));
    } catch (thrown) {
      file.letGo();
      throw thrown;
    }
  }

  /**
   * The bytes from `start` up to, and without, `end`. The stream closes the file when it ends or is cancelled. It fails
   * with EIO if the file ends before a given `end`.
   *
   * With `reuses`, a piece dies when the next one is asked for. That is twice as fast, for a reader that copies.
   */
  stream(
    start = 0,
    end = Infinity,
    { reuses = false }: { reuses?: boolean } = {},
  ): ReadableStream<Uint8Array> {
    const streams = streaming.get(this.file.client) ?? new Set();
    if (streams.size >= STREAMS_MAX) {
      this.close();
      throw new NineError("EAGAIN", `${streams.size} downloads are under way: wait for some`);
    }
    streaming.set(this.file.client, streams.add(this));
    const cancelled = new AbortController();
    const pieces = this.#pieces(start, end, cancelled.signal);
    return new ReadableStream(
      {
        async pull(controller) {
          const { value } = await pieces.next();
          if (value) controller.enqueue(reuses ? value : value.slice());
          else controller.close();
        },
        cancel: () => {
          cancelled.abort();
          this.close();
        },
      },
      { highWaterMark: 0 },
    );
  }

  async *#pieces(start: number, end: number, signal: AbortSignal): AsyncGenerator<Uint8Array, undefined> {
    // The bytes of a file of unknown length may depend on how often it is asked.
    const atOnce = end === Infinity ? 1 : READS_AT_ONCE;
    const reads: { readonly into: Uint8Array; readonly count: Promise<number> }[] = [];
    const ask = (offset: number, into: Uint8Array) => {
      const count = this.file.read(offset, into, signal);
      count.catch(() => {});
      return { into, count };
    };
    let spare: ArrayBufferLike | undefined;
    try {
      let asked = start;
      for (let at = start; at < end;) {
        for (; reads.length < atOnce && asked < end; asked += PIECE_BYTES) {
          const length = Math.min(PIECE_BYTES, end - asked);
          const into = spare && spare.byteLength >= length
            ? new Uint8Array(spare, 0, length)
            : new Uint8Array(length);
          spare = undefined;
          reads.push(ask(asked, into));
        }
        const { into, count } = reads.shift()!;
        const piece = into.subarray(0, await count);
        if (piece.length === 0 && end === Infinity) return;
        if (piece.length === 0) {
          throw new NineError("EIO", `${this.info.path} was cut to ${at} bytes while it was read`);
        }
        at += piece.length;
        // The gap after a short answer is filled. The reads behind it are kept: their bytes may be paid for.
        const hasGap = piece.length < into.length && end < Infinity;
        if (hasGap) reads.unshift(ask(at, into.subarray(piece.length)));
        else if (end === Infinity) asked = at;
        yield piece;
        if (!hasGap) spare = piece.buffer;
      }
    } finally {
      this.close();
    }
  }

  close(): void {
    streaming.get(this.file.client)?.delete(this);
    this.file.letGo();
  }
}

export function checkRegular(info: FileInfo): FileInfo {
  if (info.type === "directory") throw new NineError("EISDIR", `${info.path} is a directory`);
  if (info.type !== "file") throw new NineError("EINVAL", `${info.path} is not a regular file`);
  return info;
}
