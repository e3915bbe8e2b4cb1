import { stretched } from "../../../../lib/time/slowdown.ts";
import { Errno, errnoOf, reasonOf } from "../../../../os/mod.ts";
import type { Link } from "../../libp2p/mod.ts";
import { OpenStreams } from "./open_streams.ts";
import { Redialler, type RediallerOptions } from "./redialler.ts";
import type { Key, Peer } from "../types.ts";

export interface ContactOptions extends Omit<RediallerOptions, "onFail"> {
  readonly beatMs: number;
  /** Resolves if the member's main isolate answers on a direct stream. */
  probe(): Promise<void>;
  /** The plan is to be made again. */
  onChange(): void;
}

/** A member's place in the plan of the overlay. */
export interface OverlayPosition {
  readonly isReached: boolean;
  readonly isWanted: boolean;
}

/** How the member was last reached. */
export interface Route {
  readonly way: "direct" | "relayed";
  readonly address?: string;
  /** The member has dialled back. */
  readonly isCalledBack?: boolean;
  /** It is a link that the member has dialled, which does not show that this node can dial it. */
  readonly isInbound?: boolean;
}

/** Beats without any sign of life, after which a member is away. */
export const SILENT_BEATS = 3;
/** For so many beats at most, other signs of life stand in for a link. */
const GRACE_BEATS = 20;
/** A relayed link that was closed has this long to come back: both ends may have to reach their relay first. */
const RELAYED_GRACE_BEATS = 10;

const STOCK = "It is connected as a libp2p program that is no Lux9 node, and gets gossip only";

/**
 * One member: its link, its streams, and whether it is there.
 *
 * 1. A direct link that ends still counts while there are other signs of life: bytes on a stream, or an answer to a probe.
 *    So a libp2p Worker that restarts, at either end, makes no member away.
 * 2. A member with which a link is wanted is away if the link fails, even if the graph reaches it: no stream would reach it.
 * 3. The silent streams of a member that is away are closed, as they would hang for minutes.
 */
export class Contact {
  readonly streams = new OpenStreams();
  readonly redialler: Redialler;
  /** When it last became a neighbour, by performance.now(). */
  neighbourAt = 0;
  readonly #options: ContactOptions;
  #link: Link | undefined;
  #isStock = false;
  /** A direct link that has ended, and still counts. */
  #grace: {
    readonly sinceAt: number;
    readonly isDialable: boolean;
    readonly wasWanted: boolean;
    isProbing?: boolean;
  } | undefined;
  #aliveAt = -Infinity;
  /** Until then, failed dials do not make the member away. */
  #patientUntil = 0;
  #hasFailed = true;
  #isWanted = false;
  #route: Route | undefined;
  #address: string | undefined;
  #reason: string | undefined;
  #isRefused = false;
  #state: Pick<Peer, "way" | "since" | "isNeighbour">;
  #awayAt = performance.now();

  constructor(readonly key: Key, options: ContactOptions) {
    this.#options = options;
    this.#state = { way: "away", since: Date.now(), isNeighbour: false };
    this.redialler = new Redialler({ ...options, onFail: (thrown) => this.#dialFailed(thrown) });
  }

  /** The libp2p link with a Lux9 node. */
  get link(): Link | undefined {
    return this.#link;
  }

  /** Whether this node's record names the member as a link. */
  get isEdge(): boolean {
    return this.#link !== undefined || this.#grace !== undefined;
  }

  get isThere(): boolean {
    return this.#state.way !== "away";
  }

  get isWanted(): boolean {
    return this.#isWanted;
  }

  get isNeighbour(): boolean {
    return this.#state.isNeighbour;
  }

  /** Whether it is away, or is known to be reached through a relay only. */
  get lacksDirectWay(): boolean {
    return !this.isThere || this.#route?.way === "relayed";
  }

  /** Undefined if this node has had no connection with the member since it came. */
  get route(): Route | undefined {
    return this.#route;
  }

  get peer(): Peer {
    const { isThere } = this;
    return {
      key: this.key,
      ...this.#state,
      ...isThere && (this.#route ? { way: this.#route.way } : { way: "relayed", isUnchecked: true }),
      address: this.#address,
      latencyMs: this.#link?.latencyMs,
      reason: isThere ? undefined : this.#isStock ? STOCK : this.#reason,
      ...!isThere && this.#isRefused && { isRefused: true },
    };
  }

  linked(link: Link): void {
    this.#isStock = link.speaks === "stock";
    this.#link = this.#isStock ? undefined : link;
    this.#connected();
  }

  /** `isDialable`: a probe that fails means that the member's process has ended. */
  unlinked(reason: string, how: { isSilent: boolean; isDialable: boolean; isMeant: boolean }): void {
    const link = this.#link;
    this.#link = undefined;
    this.#isStock = false;
    const now = performance.now();
    if (link) {
      this.#reason = reason;
      if (how.isSilent) this.streams.doubt();
      else this.#aliveAt = now;
      if (link.relay !== undefined) {
        this.#hasFailed = how.isSilent;
        this.#patientUntil = now + RELAYED_GRACE_BEATS * this.#beatMs;
      } else if (!how.isMeant) {
        this.#grace = { sinceAt: now, isDialable: how.isDialable, wasWanted: this.#isWanted };
        this.#reviewGrace(now, true);
      }
    }
    this.#connected();
  }

  /** The member has opened a stream. */
  heard(): void {
    this.#aliveAt = performance.now();
  }

  /** This node has opened a stream. */
  reached(route: Route): void {
    this.heard();
    if (this.isThere && !this.isNeighbour) this.#setRoute(route);
  }

  /** The member's addresses have changed, so the last route says nothing any more. */
  moved(): void {
    if (!this.isEdge) this.#route = undefined;
  }

  /** Applies a new plan. Returns whether the member has come, gone, or is reached another way. */
  place({ isReached, isWanted }: OverlayPosition): boolean {
    const before = this.#state;
    const isLinked = this.isEdge;
    if (isLinked || !isReached || !isWanted) this.#hasFailed = !isLinked && !isReached;
    const isThere = isLinked || (isReached && !this.#hasFailed);
    if (!isThere || (!isLinked && this.#route?.isInbound)) this.#route = undefined;
    // Streams to a member that is no neighbour take one route or another, which is no news.
    const isNeighbour = isLinked && isWanted;
    const way = !isThere
      ? "away"
      : isNeighbour || before.way === "away"
      ? this.#route?.way ?? "direct"
      : before.way;
    const isNews = way !== before.way;
    if (isNews && !isThere) this.#awayAt = performance.now();
    this.#state = {
      way,
      since: isNews ? Date.now() : before.since,
      isNeighbour,
    };
    if (isThere && isWanted && !this.#isWanted) {
      this.#patientUntil = performance.now() + SILENT_BEATS * this.#beatMs;
    }
    if (!before.isNeighbour) this.neighbourAt = performance.now();
    this.#isWanted = isWanted;
    this.redialler.want(isWanted);
    return isNews;
  }

  /** Called every `beatMs`. Silence before `awakeAt` does not count, as this process was not reading. */
  beat(now: number, awakeAt: number): void {
    const beatMs = this.#beatMs;
    const deadAt = now - SILENT_BEATS * beatMs;
    if (this.#grace) this.#aliveAt = Math.max(this.#aliveAt, awakeAt);
    this.#reviewGrace(now, this.#isWanted);
    if (this.streams.size === 0 || awakeAt >= deadAt) return;
    this.streams.closeDoubted(deadAt);
    if (!this.isThere && this.#awayAt < deadAt) this.streams.close(({ heardAt }) => heardAt < deadAt);
    // Idle relayed streams are closed, so that their users reconnect by the direct route.
    if (this.#linkWay === "direct") this.streams.close((one) => one.isRelayed && now - one.heardAt > beatMs);
  }

  close(): void {
    this.#grace = undefined;
    this.redialler.close();
    this.streams.close();
  }

  get #beatMs(): number {
    return stretched(this.#options.beatMs);
  }

  get #linkWay(): Route["way"] | undefined {
    return this.#link && (this.#link.relay === undefined ? "direct" : "relayed");
  }

  #connected(): void {
    const way = this.#linkWay;
    if (way) {
      this.#grace = undefined;
      this.#isRefused = false;
      const { address, isDialler } = this.#link!;
      this.#setRoute({ way, address, isInbound: way === "direct" && !isDialler });
    }
    this.redialler.setLink(this.#isStock ? "direct" : way ?? "none");
    this.#options.onChange();
  }

  #setRoute(route: Route): void {
    this.#route = route;
    if (route.way === "direct") this.#address = route.address ?? this.#address;
  }

  #reviewGrace(now: number, shouldProbe: boolean): void {
    const grace = this.#grace;
    if (!grace) return;
    const beatMs = this.#beatMs;
    const { probe } = this.#options;
    if (now - Math.max(this.#aliveAt, this.streams.heardAt) >= SILENT_BEATS * beatMs) {
      if (grace.wasWanted) this.streams.close();
      return this.#endGrace();
    }
    if (now - grace.sinceAt > GRACE_BEATS * beatMs) return this.#endGrace();
    if (!shouldProbe || grace.isProbing) return;
    grace.isProbing = true;
    probe().catch((thrown) => {
      const isGone = errnoOf(thrown) === Errno.EACCES || (grace.isDialable && this.streams.heardAt < now);
      if (this.#grace === grace && isGone) this.#endGrace();
    }).finally(() => grace.isProbing = false);
  }

  #endGrace(): void {
    // A link that the other end has ended as needless may have become wanted since.
    this.#hasFailed = this.#grace!.wasWanted;
    this.#grace = undefined;
    this.#options.onChange();
  }

  #dialFailed(thrown: unknown): void {
    if (this.#linkWay) return;
    this.#reason = reasonOf(thrown);
    this.#isRefused = errnoOf(thrown) === Errno.EACCES;
    if (this.#hasFailed || (performance.now() < this.#patientUntil && !this.#isRefused)) return;
    this.#hasFailed = true;
    this.#options.onChange();
  }
}
