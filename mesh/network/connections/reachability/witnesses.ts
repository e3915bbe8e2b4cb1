import type { P2p } from "../../libp2p/mod.ts";
import type { AddressBook } from "../address_book.ts";
import type { LinkRoutes } from "../link_routes.ts";
import type { Presence } from "../presence/presence.ts";
import type { ReachabilityOptions, Witness } from "./reachability.ts";
import type { Requests } from "../requests.ts";
import type { Peer } from "../types.ts";

export interface WitnessesOptions {
  readonly presence: Pick<Presence, "members" | "seenBy">;
  readonly requests: Pick<Requests, "check">;
  readonly book: Pick<AddressBook, "textsOf">;
  readonly p2p: Pick<P2p, "links">;
  readonly links: Pick<LinkRoutes, "dial">;
  readonly closing: AbortSignal;
  peers(): Peer[];
}

/** Lists the members that can tell this node at which of its addresses they reach it. */
export class Witnesses {
  readonly #options: WitnessesOptions;

  constructor(options: WitnessesOptions) {
    this.#options = options;
  }

  /** The members with a direct link. */
  linked(): Witness[] {
    const { presence, requests } = this.#options;
    return presence.members.direct.map(({ key }): Witness => ({
      seen: presence.seenBy(key),
      askReached: (addresses, maxMs) => requests.check(key, addresses, maxMs),
    }));
  }

  /** The other members that are online. Asking one makes a link. */
  others(): ReturnType<ReachabilityOptions["others"]> {
    const { presence, requests, book, p2p, links, closing, peers } = this.#options;
    const { members } = presence;
    const witnesses = new Set(members.direct.map(({ key }) => key));
    return peers()
      .filter(({ key, way }) => way !== "away" && !witnesses.has(key))
      .map(({ key }) => ({
        addresses: book.textsOf(key),
        askReached: async (addresses, maxMs) => {
          const late = AbortSignal.any([closing, AbortSignal.timeout(maxMs)]);
          // Without a link the request fails, which counts as no answer.
          if (!p2p.links.has(key)) await links.dial(key, late, false).catch(() => {});
          members.use(key);
          return await requests.check(key, addresses, maxMs);
        },
      }));
  }
}
