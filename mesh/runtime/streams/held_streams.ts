import { stretched } from "../../../lib/time/slowdown.ts";
import type { Duplex } from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import type { Key } from "../../membership/mod.ts";
import type { Peer } from "../../network/connections/mod.ts";
import type { MemberStreams } from "./member_streams.ts";
import { Redial } from "../../../lib/io/redial.ts";

/** How long the member with the higher key leaves the dialling to the other. */
const YIELD_MS = 1000;
/** How long opening a stream for a ping may take, and how long it stays. */
const LINGER_MS = 10_000;
const BEAT_MS = 2000;
const SILENT_BEATS_MAX = 3;

/** A stream on the libp2p connection costs a neighbour no socket. A direct one is faster, and is for votes. */
export type Carrier = "libp2p" | "direct";
export type StreamNeeds = ReadonlyMap<Key, Carrier>;

export interface HeldStreamsOptions {
  readonly own: Key;
  readonly streams: Pick<MemberStreams, "has" | "absent" | "talk" | "beat">;
  peers(): readonly Peer[];
  connect(key: Key, carrier: Carrier, signal: AbortSignal): Promise<Duplex>;
}

/**
 * Keeps member streams with the neighbours, and with the members that `/agreed` needs.
 *
 * The member with the lower key dials. The other does if no stream comes, as a need may be known at one end only. Whichever end
 * has dialled closes the stream when it needs it no longer.
 */
export class HeldStreams {
  readonly #options: HeldStreamsOptions;
  readonly #redial = new Redial((key, signal) => this.#hold(key, signal));
  #needs: StreamNeeds = new Map();
  #held = new Map<Key, { readonly carrier: Carrier; readonly isBest: boolean }>();
  /** The members whose streams no heartbeat of the network watches. */
  #watched: Key[] = [];
  #beating: ReturnType<typeof setInterval> | undefined;
  readonly #opening = new Map<Key, Promise<void>>();

  constructor(options: HeldStreamsOptions) {
    this.#options = options;
  }

  need(needs: StreamNeeds): void {
    this.#needs = needs;
    this.renew();
  }

  /** To be called when `peers` has changed. */
  renew(): void {
    const { streams, peers } = this.#options;
    const before = this.#held;
    this.#held = new Map();
    this.#watched = [];
    for (const { key, way, isNeighbour, isUnchecked } of peers()) {
      const carrier = this.#needs.get(key) ?? (isNeighbour ? "libp2p" : undefined);
      if (way === "away" || carrier === undefined) continue;
      const isBest = carrier === "direct" ? way === "direct" || isUnchecked === true : isNeighbour;
      this.#held.set(key, { carrier, isBest });
      const last = before.get(key);
      // A stream that had to take another route moves as soon as its carrier is available.
      if (last?.carrier !== carrier || isBest && !last.isBest) this.#redial.stop(key);
      if (carrier === "direct" || !isNeighbour) this.#watched.push(key);
    }
    this.#redial.only([...this.#held.keys()]);
    if (this.#watched.length === 0) return this.#stopBeating();
    this.#beating ??= setInterval(() => {
      for (const key of this.#watched) streams.beat(key, stretched(SILENT_BEATS_MAX));
    }, BEAT_MS);
  }

  /** Opens a stream over libp2p anew, on the member's new link, so that the earlier connection can end. */
  move(key: Key): void {
    if (this.#held.get(key)?.carrier !== "libp2p") return;
    this.#redial.stop(key);
    this.#redial.start(key);
  }

  /** Opens a stream for a few seconds, unless there is one or the member is away. Throws why it cannot be reached. */
  async open(key: Key): Promise<void> {
    const { streams, peers, connect } = this.#options;
    if (streams.has(key) || !peers().some((peer) => peer.key === key && peer.way !== "away")) return;
    await this.#opening.getOrInsertComputed(key, async () => {
      const duplex = await connect(key, "direct", AbortSignal.timeout(LINGER_MS))
        .finally(() => this.#opening.delete(key));
      if (streams.has(key)) duplex.close();
      else streams.talk(key, duplex, AbortSignal.timeout(LINGER_MS)).catch(() => {});
    });
  }

  /** Ends the streams that this node has dialled, until the next `renew`. */
  close(): void {
    this.#held.clear();
    this.#redial.close();
    this.#stopBeating();
  }

  async #hold(key: Key, signal: AbortSignal): Promise<void> {
    const { own, streams, connect } = this.#options;
    const { carrier } = this.#held.get(key)!;
    while (key < own) {
      await streams.absent(key, signal);
      await pause(stretched(YIELD_MS), signal);
      if (signal.aborted) return;
      if (!streams.has(key)) break;
    }
    await streams.talk(key, await connect(key, carrier, signal), signal);
  }

  #stopBeating(): void {
    clearInterval(this.#beating);
    this.#beating = undefined;
  }
}
