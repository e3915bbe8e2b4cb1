import { NineError, type RequestContext } from "../../9p/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { bytesOf, type Contents, type FileFunctions } from "./description.ts";

/** Bounds of reading ahead, since a stream may never wait. */
const AHEAD_BYTES_MAX = 4 * 1024 * 1024;
const AHEAD_PIECES_MAX = 10_000;

/** The state of a stream that a swap carries to the next version. */
export interface SavedStream {
  readonly pieces: Uint8Array[];
  /** Absent if the next version's stream follows the pieces. */
  readonly end?: "done" | "gap" | "unfinished";
}

/** One reader's place in a `stream` of `files`. */
export class StreamReader {
  /** Taken from the stream and not yet read. None is empty. */
  #pieces: Uint8Array[] = [];
  #iterator: AsyncIterator<Contents> | undefined;
  /** The wait for the next piece. It outlives a cancelled request, so that no piece is lost. */
  #pulling: Promise<void> | undefined;
  #pulledAtMs = 0;
  /** `readAhead` found the stream waiting. A timer may give it one more piece before `save`. */
  #wasQuiet = false;
  #end: "done" | { readonly thrown: unknown } | undefined;

  constructor(readonly file: FileFunctions, readonly path: string, readonly call: RequestContext) {}

  get isReady(): boolean {
    return this.#pieces.length > 0 || this.#end !== undefined;
  }

  /** Waits for one more piece. A failure is thrown by `take`, after the pieces before it. */
  pull(): Promise<void> {
    return this.#pulling ??= this.#next().finally(() => this.#pulling = undefined);
  }

  /** Up to `max` bytes of the next piece. Call it when `isReady`. */
  take(max: number): Uint8Array {
    const piece = this.#pieces.shift();
    if (piece === undefined && typeof this.#end === "object") throw this.#end.thrown;
    if (piece && piece.byteLength > max) this.#pieces.unshift(piece.subarray(max));
    return piece?.subarray(0, max) ?? new Uint8Array();
  }

  /** Takes pieces until the stream has given none for `quietMs`, or until a bound is reached. */
  async readAhead(quietMs: number, endMs: number): Promise<void> {
    this.#wasQuiet = false;
    for (let bytes = 0; this.#end === undefined; bytes += this.#pieces.at(-1)?.byteLength ?? 0) {
      const pulled = this.pull().then(() => true);
      // A finite stream can only go on if it is read to its end here.
      const leftMs = (this.file.isFinite ? endMs : this.#pulledAtMs + quietMs) - performance.now();
      // The time may have passed while this process stalled, so a piece that is ready still counts.
      this.#wasQuiet = !await within(Math.max(leftMs, 0), pulled);
      const isFull = bytes > AHEAD_BYTES_MAX || this.#pieces.length > AHEAD_PIECES_MAX;
      if (this.#wasQuiet || isFull || performance.now() > endMs) return;
    }
  }

  /** A stream that is not waiting may hold pieces, which end with this process. */
  save(): SavedStream {
    if (this.file.isFinite && this.#end !== "done") return { pieces: this.#pieces, end: "unfinished" };
    const isWaiting = this.#end === undefined && (this.#pulling || this.#wasQuiet);
    return { pieces: this.#pieces, end: this.#end === "done" ? "done" : isWaiting ? undefined : "gap" };
  }

  restore({ pieces, end }: SavedStream): void {
    this.#pieces = pieces;
    if (end === "done") this.#end = end;
    else if (end === undefined && this.file.stream && !this.file.isFinite) void this.pull();
    else {
      const when = end === "gap"
        ? `while this reader of ${this.path} was too far behind, so output is lost`
        : `before the end of ${this.path}, so the output is incomplete`;
      this.#end = { thrown: new NineError("EIO", `The server was swapped ${when}: open it again`) };
    }
  }

  close(): void {
    // A generator that waits runs its `finally` only when it wakes, so this is not awaited.
    this.#iterator?.return?.().catch(() => {});
  }

  async #next(): Promise<void> {
    this.#pulledAtMs = performance.now();
    try {
      const { done, value } = await (this.#iterator ??= this.file.stream!(this.call)[Symbol.asyncIterator]())
        .next();
      if (done) {
        this.#end = "done";
        return;
      }
      const piece = bytesOf(value, this.path);
      if (piece.byteLength > 0) this.#pieces.push(piece);
    } catch (thrown) {
      this.#end = { thrown };
    }
  }
}
