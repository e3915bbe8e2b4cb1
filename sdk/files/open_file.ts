import { canRead, canWrite, type MaybePromise, NineError, type RequestContext, then } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { bytesOf, type Contents, type FileFunctions } from "./description.ts";
import { type SavedStream, StreamReader } from "./stream_reader.ts";
import { answeredIfCancelled } from "./cancelled.ts";

/** Below the pieces in which programs copy, so that a large file is refused instead of arriving as several texts. */
const TEXT_BYTES_MAX = 32 * 1024;

/** One open file of `files`. */
export class OpenFile {
  /** The contents from the first read on. */
  bytes: Uint8Array | undefined;
  /** In their place, for a stream. */
  stream: StreamReader | undefined;
  /** The call of `read`. It outlives a cancelled request. */
  #filling: Promise<void> | undefined;
  readonly #opener: Pick<RequestContext, "user" | "session">;
  readonly #closed = new AbortController();
  /** A character may be split between two writes. */
  readonly #decoder = new TextDecoder("utf-8", { fatal: true });

  constructor(
    readonly file: FileFunctions,
    readonly path: string,
    flags: number,
    { user, session }: RequestContext,
  ) {
    this.#opener = { user, session };
    if (canRead(flags) && !file.read && !file.stream) throw new NineError("EACCES", `${path} is write-only`);
    if (canWrite(flags) && !file.write && !file.writeBytes) {
      throw new NineError("EACCES", `${path} is read-only`);
    }
  }

  read(offset: number, into: Uint8Array, call: RequestContext): number | Promise<Uint8Array> {
    if (!this.#isReady && this.#fill()) {
      return this.#readLater(offset, into.byteLength, call);
    }
    const part = this.#take(offset, into.byteLength);
    into.set(part);
    return part.byteLength;
  }

  write(offset: number, data: Uint8Array, call: RequestContext): MaybePromise<number> {
    const { file } = this;
    const count = data.byteLength;
    const done = file.write
      ? file.write(this.#textOf(data), call)
      : file.writeBytes!(data.slice(), offset, call);
    return then(answeredIfCancelled(done, this.path, call), () => count);
  }

  close(): void {
    this.#closed.abort();
    this.stream?.close();
  }

  /** Takes the contents or the stream's state that the previous version saved. */
  restore(saved: unknown): void {
    if (saved instanceof Uint8Array) this.bytes = saved;
    else if (Array.isArray((saved as SavedStream | null)?.pieces)) {
      this.#openStream().restore(saved as SavedStream);
    }
  }

  get #isReady(): boolean {
    return this.stream?.isReady ?? this.bytes !== undefined;
  }

  get #call(): RequestContext {
    return { ...this.#opener, signal: this.#closed.signal };
  }

  #openStream(): StreamReader {
    return this.stream ??= new StreamReader(this.file, this.path, this.#call);
  }

  async #readLater(offset: number, max: number, call: RequestContext): Promise<Uint8Array> {
    // Another read of the same stream may have taken the piece.
    while (!this.#isReady) {
      // A stream keeps its piece for the next read. A `read` that has begun may have an effect, so it is answered.
      await orAborted(this.#fill() ?? Promise.resolve(), this.stream && call.signal);
    }
    return this.#take(offset, max);
  }

  #take(offset: number, max: number): Uint8Array {
    return this.stream?.take(max) ?? this.bytes!.subarray(offset, offset + max);
  }

  /** Returns undefined if the bytes are there at once. */
  #fill(): Promise<void> | undefined {
    if (this.file.stream) return this.#openStream().pull();
    const keep = (contents: Contents) => void (this.bytes = bytesOf(contents, this.path));
    return this.#filling ??= then(this.file.read!(this.#call), keep)?.finally(() =>
      this.#filling = undefined
    );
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
