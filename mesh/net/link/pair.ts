import type { MemberStream } from "../../tls/mod.ts";
import { Errno, errnoOf, reasonOf } from "../../../os/mod.ts";
import type { About } from "./held_frames.ts";
import { HeldLink, type HeldLinkOptions } from "./held_link.ts";
import { redialMs } from "./redial.ts";
import { Twins } from "./twins.ts";
import type { Key, Peer } from "../types.ts";

export interface PairOptions extends Omit<HeldLinkOptions, "onPong" | "onEnd"> {
  readonly own: Key;
  readonly beatMs: number;
  /** Opens the link: only directly, or by any route. */
  dial(signal: AbortSignal, onlyDirect: boolean): Promise<MemberStream>;
  about(pair: Pair): About;
  onPeer(peer: Peer): void;
}

/** Beats without any byte from a member, after which it is away. */
const SILENT_BEATS = 3;
/** A link may be silent for so many beats while other streams move: its pings may wait behind their bytes. */
const CROWDED_BEATS = 20;
const SPARES_MAX = 4;
/** A link that lasted this long is redialled without back-off when it ends. */
const GOOD_MS = 5000;

/**
 * The connection to one member: one held link, and the streams that are in use.
 *
 * 1. Without a link, the member is dialled for ever. While the link is relayed, a direct route is tried.
 * 2. Of two simultaneous links, both ends keep the one that the lower key dialled; of two from the same end, the newer one.
 * 3. After three beats without a byte on any stream, all streams are closed. If only the link is silent, it is closed after
 *    20.
 * 4. The cause of a lost link, such as a router's new address, may have silently broken the other streams too. Those that
 *    stay silent for three more beats are closed, even if there is a new link by then.
 */
export class Pair {
  readonly streams = new Set<MemberStream>();
  #link: HeldLink | undefined;
  /** Links that lost against `#link`, and are closed soon. Their traffic does not count as its heartbeat. */
  readonly #spares = new Set<HeldLink>();
  /** Streams that have outlived a link, and when that ended. */
  readonly #doubted = new WeakMap<MemberStream, number>();
  readonly #twins = new Twins();
  #toldTwins: readonly Key[] = [];
  /** The key that dialled `#link`. */
  #dialler: Key | undefined;
  #since = Date.now();
  #address: string | undefined;
  #reason: string | undefined;
  #isRefused = false;
  #failures = 0;
  #lostAt = performance.now();
  #beatAt = performance.now();
  #awakeAt = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #closing = new AbortController();
  #dialling: AbortController | undefined;

  constructor(readonly key: Key, readonly options: PairOptions) {
    this.#schedule();
  }

  get link(): HeldLink | undefined {
    return this.#link;
  }

  /** Whether the member dialled the link itself, directly, and so can be asked to dial back. */
  get calls(): boolean {
    return this.#link?.isRelayed === false && this.#dialler === this.key;
  }

  /** Whether two processes answer with the member's key. */
  get hasTwin(): boolean {
    return this.#twins.areSeen(performance.now());
  }

  /**
   * The keys that the member reports as having twins. A twin's own link keeps breaking, so this outlasts the link for a
   * while.
   */
  get toldTwins(): readonly Key[] {
    return this.#link || performance.now() - this.#lostAt < GOOD_MS ? this.#toldTwins : [];
  }

  get peer(): Peer {
    const way = !this.#link ? "away" : this.#link.isRelayed ? "relayed" : "direct";
    return {
      key: this.key,
      way,
      address: this.#address,
      latencyMs: this.#link?.latencyMs,
      since: this.#since,
      reason: this.#link ? undefined : this.#reason,
      ...!this.#link && this.#isRefused && { isRefused: true },
      isNeighbour: false,
      isLegacy: this.#link !== undefined,
    };
  }

  /** Tries again now: another address is known, or the machine has woken up. */
  retry(): void {
    this.#failures = 0;
    if (!this.#dialling) this.#schedule();
  }

  /** Takes a link that either end has dialled. */
  adopt(stream: MemberStream, dialler: Key): void {
    const before = this.#link;
    const link = this.#linkOn(stream);
    if (before && !this.#isBetter(stream, dialler, before)) {
      this.#greet(link);
      return this.#closeLater(link);
    }
    // An end dials a second link of the same kind only after it has lost the first.
    if (dialler === this.#dialler && stream.isRelayed === before?.isRelayed) this.#doubtStreams();
    this.#link = link;
    this.#dialler = dialler;
    this.#failures = 0;
    if (before) this.#closeLater(before);
    if (!stream.isRelayed) this.#address = stream.address;
    if (!before || before.isRelayed !== stream.isRelayed) this.#changed();
    this.#greet(link);
    this.#schedule();
  }

  /** Called every `beatMs`. */
  beat(): void {
    const now = performance.now();
    const deadMs = SILENT_BEATS * this.options.beatMs;
    // A process that was not scheduled for a while has not read its sockets, so silence counts from now.
    if (now - this.#beatAt > 2 * this.options.beatMs) this.#awakeAt = now;
    this.#beatAt = now;
    this.#closeStreams((stream) => {
      const doubtedAt = this.#doubted.get(stream) ?? -Infinity;
      return stream.heardAt <= doubtedAt && now - Math.max(doubtedAt, this.#awakeAt) > deadMs;
    });
    if (!this.#link) {
      // The streams of a lost connection would otherwise hang for minutes.
      if (now - this.#lostAt > deadMs) this.#closeStreams((stream) => now - stream.heardAt > deadMs);
      return;
    }
    // Idle relayed streams are closed, so that their users reconnect by the direct route.
    if (!this.#link.isRelayed) {
      this.#closeStreams((stream) => stream.isRelayed && now - stream.heardAt > this.options.beatMs);
    }
    const linkHeardAt = Math.max(this.#awakeAt, this.#link.stream.heardAt);
    const silentMs = now - Math.max(linkHeardAt, ...[...this.streams].map((stream) => stream.heardAt));
    if (silentMs > deadMs) return this.cut(`Nothing came for ${Math.round(silentMs)} ms`);
    if (now - linkHeardAt > CROWDED_BEATS * this.options.beatMs) {
      return this.#link.close(`No ping was answered for ${Math.round(now - linkHeardAt)} ms`);
    }
    this.#link.ping();
  }

  /** Closes the link and all streams. The member is dialled again. */
  cut(reason: string): void {
    for (const link of [this.#link, ...this.#spares]) link?.close(reason);
    this.#closeStreams(() => true);
  }

  close(reason: string): void {
    this.#closing.abort();
    this.#dialling?.abort();
    clearTimeout(this.#timer);
    this.cut(reason);
  }

  #linkOn(stream: MemberStream): HeldLink {
    const link: HeldLink = new HeldLink(stream, {
      ...this.options,
      onAbout: (about) => {
        if (about.run !== undefined) this.#twins.met(about.run, performance.now());
        this.#toldTwins = about.twins ?? [];
        // If both of two links answer from now on, and name different runs, the member has a twin.
        if (this.#spares.size > 0) { for (const each of [this.#link, ...this.#spares]) each?.ping(); }
        this.options.onAbout(about);
      },
      onPong: (sentAt) => link.about?.run !== undefined && this.#twins.answered(link.about.run, sentAt),
      onEnd: (reason) => this.#lost(link, reason),
    });
    return link;
  }

  #greet(link: HeldLink): void {
    link.ping();
    link.tell(this.options.about(this));
  }

  /** The losing link is closed after a beat: the other end may not have the better one yet, and would consider this node away. */
  #closeLater(link: HeldLink): void {
    if (this.#spares.size >= SPARES_MAX) return link.close("There is a better link");
    this.#spares.add(link);
    const timer = setTimeout(() => link.close("There is a better link"), this.options.beatMs);
    link.stream.closed.subscribe(() => {
      clearTimeout(timer);
      this.#spares.delete(link);
    });
  }

  #doubtStreams(): void {
    const now = performance.now();
    for (const stream of this.streams) {
      if (stream.heardAt > (this.#doubted.get(stream) ?? -Infinity)) this.#doubted.set(stream, now);
    }
  }

  #closeStreams(which: (stream: MemberStream) => boolean): void {
    for (const stream of [...this.streams].filter(which)) stream.close();
  }

  #isBetter(stream: MemberStream, dialler: Key, before: HeldLink): boolean {
    if (stream.isRelayed !== before.isRelayed) return before.isRelayed;
    if (dialler === this.#dialler) return true;
    return dialler === (this.options.own < this.key ? this.options.own : this.key);
  }

  #lost(link: HeldLink, reason: string): void {
    if (this.#link !== link) return;
    this.#link = this.#dialler = undefined;
    this.#reason = reason;
    this.#doubtStreams();
    this.#lostAt = performance.now();
    this.#failures = performance.now() - link.startedAt > GOOD_MS ? 0 : 1;
    this.#changed();
    this.#schedule();
  }

  #changed(): void {
    this.#since = Date.now();
    if (!this.#closing.signal.aborted) this.options.onPeer(this.peer);
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    if (this.#closing.signal.aborted || (this.#link && !this.#link.isRelayed)) return;
    const isRelayed = this.#link !== undefined;
    const isSecond = this.options.own > this.key;
    const awayMs = performance.now() - this.#lostAt;
    const waitMs = redialMs({ failures: this.#failures, awayMs, isSecond, isRelayed }, Math.random());
    this.#timer = setTimeout(() => this.#dial(isRelayed), waitMs);
  }

  async #dial(onlyDirect: boolean): Promise<void> {
    if (this.#dialling) return;
    const dialling = this.#dialling = new AbortController();
    try {
      const stream = await this.options.dial(dialling.signal, onlyDirect);
      if (dialling.signal.aborted) stream.close();
      else this.adopt(stream, this.options.own);
    } catch (thrown) {
      if (dialling.signal.aborted) return;
      this.#failures++;
      this.#reason = reasonOf(thrown);
      this.#isRefused = errnoOf(thrown) === Errno.EACCES;
    } finally {
      this.#dialling = undefined;
      this.#schedule();
    }
  }
}
