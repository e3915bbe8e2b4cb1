import { stretched } from "../../../lib/time/slowdown.ts";
import { firstOf } from "../../../lib/async/first_of.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import type { P2p } from "../libp2p/mod.ts";
import type { LinkStates } from "../overlay/mod.ts";
import type { AddressBook } from "./address_book.ts";
import type { PresenceRecord } from "./presence/record.ts";
import type { Key } from "./types.ts";

export interface LinkRoutesOptions {
  readonly p2p: Pick<P2p, "dial" | "dialThrough" | "links">;
  readonly book: AddressBook;
  readonly states: LinkStates<PresenceRecord>;
  isThere(key: Key): boolean;
  /** Opens and closes a direct stream. Throws why that fails. */
  probe(key: Key, signal: AbortSignal): Promise<void>;
  /** A link is used for a stream or a circuit. */
  onUse(key: Key): void;
}

/** The head start of one route over the next. */
export const OTHER_WAY_MS = 1000;
export const DIAL_MS = 10_000;
/** The most relays that are tried for one member. */
const RELAYS_MAX = 3;

/** A link that comes too late is kept like any other, so there is nothing to close. */
const LINKED = { close() {} };

/** Makes libp2p links: directly, or through a relay. */
export class LinkRoutes {
  constructor(readonly options: LinkRoutesOptions) {}

  /** Throws EHOSTUNREACH if no route works, EACCES if the member refuses this node, or the reason of `signal`. */
  async dial(key: Key, signal: AbortSignal, onlyDirect: boolean): Promise<void> {
    const direct = (signal: AbortSignal) => this.#direct(key, signal).then(() => LINKED);
    const through = (signal: AbortSignal) => this.through(key, signal).then(() => LINKED);
    await firstOf(onlyDirect ? [direct] : [direct, through], stretched(OTHER_WAY_MS), signal);
  }

  /** Makes a link through a relay, unless there is a link. */
  async through(key: Key, signal: AbortSignal): Promise<void> {
    const { p2p, onUse } = this.options;
    if (p2p.links.has(key)) return onUse(key);
    const attempts = this.#relaysOf(key).map((relay) => async (signal: AbortSignal) => {
      if (!this.#isLinked(relay)) await this.#direct(relay, signal);
      onUse(relay);
      await p2p.dialThrough(key, relay, signal);
      return LINKED;
    });
    if (attempts.length === 0) {
      throw new NineError("EHOSTUNREACH", `No member can bring this node to ${key.slice(0, 8)}`);
    }
    await firstOf(
      attempts,
      stretched(OTHER_WAY_MS),
      AbortSignal.any([signal, AbortSignal.timeout(stretched(DIAL_MS))]),
    );
  }

  async #direct(key: Key, signal: AbortSignal): Promise<void> {
    const { p2p, book, probe } = this.options;
    if (!book.has(key)) throw new NineError("EHOSTUNREACH", `No address of ${key.slice(0, 8)} is known`);
    try {
      const { isDialler, relay, address } = await p2p.dial(key, book.textsOf(key), signal);
      if (isDialler && relay === undefined) book.worked(key, address);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EACCES) throw thrown;
      // libp2p only hangs up. A direct stream gets the reason.
      await probe(key, signal);
      throw new NineError("EHOSTUNREACH", `${key.slice(0, 8)} answers, but has hung up on libp2p`);
    }
  }

  /** Those that this node is linked with come first, then the public ones. */
  #relaysOf(key: Key): Key[] {
    const { states, isThere } = this.options;
    // The last record of an absent member still names its relays, which are not worth a link.
    const confirms = (relay: Key) => states.get(relay)?.links.includes(key);
    const named = states.get(key)?.through.filter(confirms) ?? [];
    const rank = (relay: Key) => this.#isLinked(relay) ? 0 : states.get(relay)?.isOpenRelay ? 1 : 2;
    return [...new Set(named)].filter(isThere).sort((a, b) => rank(a) - rank(b)).slice(0, RELAYS_MAX);
  }

  #isLinked(key: Key): boolean {
    const link = this.options.p2p.links.get(key);
    return link !== undefined && link.relay === undefined;
  }
}
