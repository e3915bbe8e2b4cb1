import { stretched } from "../../../../lib/time/slowdown.ts";
import { type Duplex, reasonOf } from "../../../../9p/mod.ts";
import type { PeerIdentity } from "../connected_peers.ts";

/** How long a holder has to accept a stream and say hello. */
const DIAL_MS = 20_000;

/** Why a holder that is there took no stream. */
export interface Refusal {
  /** Absent if it closed the stream, as when its policies forbid the exchange. */
  readonly reason?: string;
  readonly isPaused?: boolean;
}

export interface DialsOptions {
  connect(peer: PeerIdentity, signal: AbortSignal): Promise<Duplex>;
  /** Serves the stream until it ends. */
  serve(peer: PeerIdentity, stream: Duplex): Promise<void>;
  /** `isNew`: the last dial did not fail in the same way. */
  onFailed(peer: PeerIdentity, refusal: Refusal, isNew: boolean): void;
}

interface Dial {
  readonly sinceMs: number;
  readonly stop: AbortController;
  readonly over: PromiseWithResolvers<void>;
  readonly timer: ReturnType<typeof setTimeout>;
  stream?: Duplex;
  isPaused?: boolean;
}

/** Opens streams to holders, one at a time to each, and remembers which of them took none. */
export class Dials implements Disposable {
  readonly #options: DialsOptions;
  readonly #running = new Map<string, Dial>();
  readonly #refusals = new Map<string, Refusal>();

  constructor(options: DialsOptions) {
    this.#options = options;
  }

  /** Resolves when the peer has said hello on some stream, or the dial has failed. */
  dial(peer: PeerIdentity): Promise<void> {
    const running = this.#running.get(peer.key);
    if (running !== undefined) return running.over.promise;
    const late = () => this.#fail(peer, dial, `It did not answer for ${DIAL_MS / 1000} s`);
    const dial: Dial = {
      sinceMs: performance.now(),
      stop: new AbortController(),
      over: Promise.withResolvers(),
      timer: setTimeout(late, stretched(DIAL_MS)).unref(),
    };
    this.#running.set(peer.key, dial);
    this.#run(peer, dial).then(
      () => this.#fail(peer, dial),
      (thrown) => this.#fail(peer, dial, reasonOf(thrown)),
    );
    return dial.over.promise;
  }

  /** How long the running dial has taken; 0 if there is none. */
  waitedMs(key: string): number {
    return performance.now() - (this.#running.get(key)?.sinceMs ?? performance.now());
  }

  /** Why the last dial failed, unless a stream has opened since. */
  refusalOf(key: string): Refusal | undefined {
    return this.#refusals.get(key);
  }

  /** The peer has said hello on a stream, whichever side dialled it. */
  greeted(key: string): void {
    this.#refusals.delete(key);
    const dial = this.#running.get(key);
    // A stream that the peer may have accepted already is left to the rule for two streams.
    if (dial !== undefined) this.#end(key, dial);
  }

  /** The peer has said that it has paused the volume, and closes the stream. */
  paused(key: string): void {
    const dial = this.#running.get(key);
    if (dial !== undefined) dial.isPaused = true;
  }

  /** Ends the dial to a holder that has gone. */
  forget(peer: PeerIdentity): void {
    const dial = this.#running.get(peer.key);
    if (dial !== undefined) this.#fail(peer, dial);
    this.#refusals.delete(peer.key);
  }

  [Symbol.dispose](): void {
    for (const [key, dial] of this.#running) {
      this.#end(key, dial);
      dial.stop.abort();
    }
  }

  async #run(peer: PeerIdentity, dial: Dial): Promise<void> {
    // The caller may be in the middle of the schedule's actions.
    await undefined;
    const stream = dial.stream = await this.#options.connect(peer, dial.stop.signal);
    if (dial.stop.signal.aborted) return stream.close();
    await this.#options.serve(peer, stream);
  }

  #fail(peer: PeerIdentity, dial: Dial, reason?: string): void {
    if (this.#running.get(peer.key) !== dial) return;
    this.#end(peer.key, dial);
    dial.stop.abort();
    dial.stream?.close();
    const refusal = { ...reason !== undefined && { reason }, ...dial.isPaused && { isPaused: true } };
    const isNew = this.#refusals.get(peer.key)?.reason !== reason;
    this.#refusals.set(peer.key, refusal);
    this.#options.onFailed(peer, refusal, isNew);
  }

  #end(key: string, dial: Dial): void {
    this.#running.delete(key);
    clearTimeout(dial.timer);
    dial.over.resolve();
  }
}
