import type { Key } from "../../membership/mod.ts";
import type { MemberStream } from "../tls/mod.ts";
import type { About } from "./held_frames.ts";
import { HeldLink, type HeldLinkOptions } from "./held_link.ts";
import { Twins } from "./twins.ts";

/** The other streams with the member. */
export interface OtherStreams {
  /** When a byte last came on any of them, by performance.now(). */
  readonly heardAt: number;
  /** Closes those that stay silent for three more beats. */
  doubt(): void;
  close(): void;
}

export interface PairOptions extends Omit<HeldLinkOptions, "onPong" | "onEnd"> {
  readonly own: Key;
  readonly beatMs: number;
  readonly streams: OtherStreams;
  about(pair: Pair): About;
  /** `link` has begun, ended or been replaced. `reason` says why it ended. */
  onChange(reason?: string): void;
}

/** Beats without any byte from a member, after which it is away. */
const SILENT_BEATS = 3;
/** A link may be silent for so many beats while other streams move: its pings may wait behind their bytes. */
const CROWDED_BEATS = 20;
const SPARES_MAX = 4;
/** A twin's own link keeps breaking, so the twins that it names count for this long after the link. */
const TOLD_MS = 5000;

/**
 * The held link with one old member.
 *
 * 1. Of two simultaneous links, both ends keep the one that the lower key dialled; of two from the same end, the newer one.
 * 2. After three beats without a byte on any stream, all streams are closed. If only the link is silent, it is closed after
 *    20.
 * 3. The cause of a lost link, such as a router's new address, may have silently broken the other streams too, so they are
 *    doubted.
 */
export class Pair {
  #link: HeldLink | undefined;
  /** The member's `About` has shown that it is old. */
  #isOld = false;
  /** Links that lost against `#link`, and are closed soon. Their traffic does not count as its heartbeat. */
  readonly #spares = new Set<HeldLink>();
  readonly #twins = new Twins();
  #toldTwins: readonly Key[] = [];
  /** The key that dialled `#link`. */
  #dialler: Key | undefined;
  #lostAt = performance.now();
  #beatAt = performance.now();
  #awakeAt = 0;

  constructor(readonly key: Key, readonly options: PairOptions) {}

  get link(): HeldLink | undefined {
    return this.#isOld ? this.#link : undefined;
  }

  /** Whether the member dialled the link itself, directly, and so can be asked to dial back. */
  get calls(): boolean {
    return this.link?.isRelayed === false && this.#dialler === this.key;
  }

  /** Whether two processes answer with the member's key. */
  get hasTwin(): boolean {
    return this.#twins.areSeen(performance.now());
  }

  /** The keys that the member reports as having twins. */
  get toldTwins(): readonly Key[] {
    return this.#link || performance.now() - this.#lostAt < TOLD_MS ? this.#toldTwins : [];
  }

  /** Takes a link that either end has dialled. Resolves when the member has shown that it is old, or the link has ended. */
  adopt(stream: MemberStream, dialler: Key): Promise<void> {
    const before = this.#link;
    const known = Promise.withResolvers<void>();
    const link = this.#linkOn(stream, known.resolve);
    if (before && !this.#isBetter(stream, dialler, before)) this.#closeLater(link);
    else {
      // An end dials a second link of the same kind only after it has lost the first.
      if (dialler === this.#dialler && stream.isRelayed === before?.isRelayed) this.options.streams.doubt();
      this.#link = link;
      this.#dialler = dialler;
      if (before) this.#closeLater(before);
      if (this.#isOld) this.options.onChange();
    }
    link.ping();
    link.tell(this.options.about(this));
    return known.promise;
  }

  /** Called every `beatMs`. */
  beat(): void {
    const { beatMs, streams } = this.options;
    const now = performance.now();
    // A process that was not scheduled for a while has not read its sockets, so silence counts from now.
    if (now - this.#beatAt > 2 * beatMs) this.#awakeAt = now;
    this.#beatAt = now;
    if (!this.#link) return;
    const linkHeardAt = Math.max(this.#awakeAt, this.#link.stream.heardAt);
    const silentMs = now - Math.max(linkHeardAt, streams.heardAt);
    if (silentMs > SILENT_BEATS * beatMs) {
      this.close(`Nothing came for ${Math.round(silentMs)} ms`);
      streams.close();
    } else if (now - linkHeardAt > CROWDED_BEATS * beatMs) {
      this.#link.close(`No ping was answered for ${Math.round(now - linkHeardAt)} ms`);
    } else this.#link.ping();
  }

  close(reason: string): void {
    for (const link of [this.#link, ...this.#spares]) link?.close(reason);
  }

  #linkOn(stream: MemberStream, onKnown: () => void): HeldLink {
    const link: HeldLink = new HeldLink(stream, {
      ...this.options,
      onAbout: (about) => {
        if (about.libp2p) return link.close("It runs libp2p");
        if (about.run !== undefined) this.#twins.met(about.run, performance.now());
        this.#toldTwins = about.twins ?? [];
        // If both of two links answer from now on, and name different runs, the member has a twin.
        if (this.#spares.size > 0) { for (const each of [this.#link, ...this.#spares]) each?.ping(); }
        if (!this.#isOld && this.#link) {
          this.#isOld = true;
          this.options.onChange();
        }
        this.options.onAbout(about);
        onKnown();
      },
      onPong: (sentAt) => link.about?.run !== undefined && this.#twins.answered(link.about.run, sentAt),
      onEnd: (reason) => {
        if (this.#link === link) this.#lose(reason);
        onKnown();
      },
    });
    return link;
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

  #isBetter(stream: MemberStream, dialler: Key, before: HeldLink): boolean {
    if (stream.isRelayed !== before.isRelayed) return before.isRelayed;
    if (dialler === this.#dialler) return true;
    return dialler === (this.options.own < this.key ? this.options.own : this.key);
  }

  #lose(reason: string): void {
    this.#link = this.#dialler = undefined;
    this.#lostAt = performance.now();
    if (!this.#isOld) return;
    this.#isOld = false;
    this.options.streams.doubt();
    this.options.onChange(reason);
  }
}
