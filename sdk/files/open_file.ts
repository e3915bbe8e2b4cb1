import { type Call, canRead, canWrite, type Later, NineError, then } from "../../9p/mod.ts";
import { orAborted } from "../../lib/or_aborted.ts";
import { bytesOf, type Contents, type FileFunctions } from "./description.ts";

/** Below the pieces in which programs copy, so that a large file is refused instead of arriving as several texts. */
const TEXT_BYTES_MAX = 32 * 1024;

/** One open file of `files`. */
export class OpenFile {
  /** The contents from the first read on. Of a stream: the unread rest of its last piece. */
  bytes: Uint8Array | undefined;
  /** The call of `read`, or the wait for a stream's next piece. It outlives a cancelled request, so that no piece is lost. */
  #filling: Promise<void> | undefined;
  #pieces: AsyncIterator<Contents> | undefined;
  #hasEnded = false;
  readonly #closed = new AbortController();
  /** A character may be split between two writes. */
  readonly #decoder = new TextDecoder("utf-8", { fatal: true });

  constructor(readonly file: FileFunctions, readonly path: string, flags: number) {
    if (canRead(flags) && !file.read && !file.stream) throw new NineError("EACCES", `${path} is write-only`);
    if (canWrite(flags) && !file.write && !file.writeBytes) {
      throw new NineError("EACCES", `${path} is read-only`);
    }
  }

  read(offset: number, into: Uint8Array, call: Call): number | Promise<Uint8Array> {
    if (!this.#isReady && (this.#filling ??= this.#fill(call))) {
      return this.#readLater(offset, into.byteLength, call);
    }
    const part = this.#take(offset, into.byteLength);
    into.set(part);
    return part.byteLength;
  }

  write(offset: number, data: Uint8Array, call: Call): Later<number> {
    const { file } = this;
    const count = data.byteLength;
    const done = file.write
      ? file.write(this.#textOf(data), call)
      : file.writeBytes!(data.slice(), offset, call);
    return then(done, () => count);
  }

  close(): void {
    this.#closed.abort();
    // A generator that waits runs its `finally` only when it wakes, so this is not awaited.
    this.#pieces?.return?.().catch(() => {});
  }

  get #isReady(): boolean {
    return this.file.stream ? this.#hasEnded || Boolean(this.bytes?.byteLength) : this.bytes !== undefined;
  }

  async #readLater(offset: number, max: number, call: Call): Promise<Uint8Array> {
    // Another read of the same stream may have taken the piece.
    while (!this.#isReady) {
      await orAborted(this.#filling ??= this.#fill(call) ?? Promise.resolve(), call.signal);
    }
    return this.#take(offset, max);
  }

  #take(offset: number, max: number): Uint8Array {
    const bytes = this.bytes ?? new Uint8Array();
    if (!this.file.stream) return bytes.subarray(offset, offset + max);
    this.bytes = bytes.subarray(max);
    return bytes.subarray(0, max);
  }

  /** Returns undefined if the bytes are there at once. */
  #fill({ user, session }: Call): Promise<void> | undefined {
    const call = { user, session, signal: this.#closed.signal };
    const keep = (contents: Contents) => void (this.bytes = bytesOf(contents, this.path));
    const filled = this.file.stream
      ? (this.#pieces ??= this.file.stream(call)[Symbol.asyncIterator]()).next().then(({ done, value }) => {
        if (done) this.#hasEnded = true;
        else keep(value);
      })
      : then(this.file.read!(call), keep);
    return filled?.finally(() => this.#filling = undefined);
  }

  #textOf(data: Uint8Array): string {
    if (data.byteLength > TEXT_BYTES_MAX) {
      throw new NineError(
        "EMSGSIZE",
        `${data.byteLength} bytes at once to ${this.path}; the limit is ${TEXT_BYTES_MAX}`,
      );
    }
    try {
      return this.#decoder.decode(data, { stream: true });
    } catch {
      throw new NineError("EILSEQ", `The text written to ${this.path} is not UTF-8`);
    }
  }
}
