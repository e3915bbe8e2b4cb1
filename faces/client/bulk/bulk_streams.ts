import type { DirectSession, Duplex, FidStream, RequestContext } from "../../../9p/mod.ts";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { NineError } from "../../../os/mod.ts";
import { serveBulk } from "./serve_bulk.ts";

/** Each stream holds a few megabytes. As many again are kept for the owner. */
const STREAMS_MAX = 32;
const PIECE_BYTES_MAX = 512 * 1024;

export interface BulkStreamsOptions {
  /** Makes a stream's calls, so that they are scheduled, counted and logged like its client's other requests. */
  sessionFor(call: RequestContext): DirectSession;
  /** Called when a stream has ended by an error, such as a malformed request. */
  onError(thrown: unknown): void;
}

/** The bulk streams of one node. */
export class BulkStreams {
  #count = 0;

  constructor(readonly options: BulkStreamsOptions) {}

  /** The directory must stay held until the stream is closed. */
  open(dir: object, call: RequestContext): FidStream {
    const { user } = call;
    if (user.exports || user.scopes || user.isDelegated) {
      throw new NineError("EOPNOTSUPP", "Peers and tokens get no bulk stream: use ordinary requests");
    }
    const max = user.standing === "owner" ? 2 * STREAMS_MAX : STREAMS_MAX;
    if (this.#count >= max) {
      throw new NineError("EMFILE", `${this.#count} bulk streams are open; the limit is ${max}`);
    }
    this.#count++;
    return new ServedStream(async (stream, signal) => {
      await using session = this.options.sessionFor(call);
      try {
        await serveBulk(stream, session.server, dir, { user, signal });
      } catch (thrown) {
        if (!signal.aborted) this.options.onError(thrown);
      } finally {
        stream.close();
        this.#count--;
      }
    });
  }
}

class ServedStream implements FidStream {
  readonly #end: Duplex;
  readonly #ending = new AbortController();
  readonly #served: Promise<void>;
  #isReading = false;
  #isWriting = false;

  constructor(serve: (stream: Duplex, signal: AbortSignal) => Promise<void>) {
    const [own, other] = duplexPair();
    this.#end = own;
    this.#served = serve(other, this.#ending.signal);
  }

  async read(count: number): Promise<Uint8Array> {
    if (this.#isReading) throw busy("read");
    this.#isReading = true;
    const into = new Uint8Array(Math.min(count, PIECE_BYTES_MAX));
    const read = await this.#end.read(into).finally(() => this.#isReading = false);
    return into.subarray(0, read ?? 0);
  }

  async write(data: Uint8Array, { signal }: RequestContext): Promise<number> {
    if (this.#isWriting) throw busy("write");
    this.#isWriting = true;
    // Nothing sensible can follow a part of a frame.
    const stop = () => this.#stop();
    signal.addEventListener("abort", stop);
    try {
      return await this.#end.write(data.slice(0, PIECE_BYTES_MAX));
    } catch {
      throw new NineError("EPIPE", "The bulk stream has ended");
    } finally {
      signal.removeEventListener("abort", stop);
      this.#isWriting = false;
    }
  }

  /** Drops the requests that have not begun. */
  close(): Promise<void> {
    this.#stop();
    return this.#served;
  }

  #stop(): void {
    this.#ending.abort();
    this.#end.close();
  }
}

function busy(what: string): NineError {
  return new NineError("EBUSY", `A ${what} of the bulk stream is under way: wait for its reply`);
}
