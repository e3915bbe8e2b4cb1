import type { Entry, Message, RequestContext, U64 } from "../../../9p/mod.ts";
import { type Description, Found } from "../../../9p/leases/mod.ts";
import { isRecent, type Leases, TRUST_MS } from "./leases.ts";

/** The entries that came with the open of a directory, or with its last read. */
export class ListingPage {
  readonly #entries: readonly Description[];
  readonly #isEnd: boolean;
  readonly #revision: number;
  readonly #arrivedMs: number;
  /** The request that began the listing. It reads the start twice, first to look for recipes. Any other request rewinds. */
  #firstReader: RequestContext | undefined;

  /** The entries of `reply` follow the one with the cookie `start`. */
  constructor(readonly leases: Leases, reply: Message<"Rlook">, readonly start: U64) {
    this.#entries = reply.entries;
    this.#isEnd = (reply.found & Found.END) !== 0;
    this.#revision = leases.revision;
    this.#arrivedMs = leases.clock.nowMs();
  }

  /** Up to `max` entries after the cookie. Undefined if the other node has to be asked. */
  read(cookie: U64, max: number, call: RequestContext): Entry[] | undefined {
    const { leases } = this;
    const at = cookie === this.start ? 0 : this.#entries.findIndex((entry) => entry.cookie === cookie) + 1;
    if (at === 0 && cookie !== this.start) return undefined;
    const left = this.#entries.length - at;
    if (at > 0 && left === 0 && this.#isEnd) return [];
    // The next page has to be fetched anyway, and can fill this reply.
    if (at > 0 && left < Math.max(1, max) && !this.#isEnd) return undefined;
    if (this.#revision !== leases.revision || !isRecent(leases.clock, this.#arrivedMs, TRUST_MS)) {
      return undefined;
    }
    if (cookie === 0) {
      if (this.#firstReader && (this.#firstReader !== call || call.tag === undefined)) return undefined;
      this.#firstReader = call;
    }
    return this.#entries.slice(at, at + Math.max(1, max)).map((entry) => ({
      name: entry.name,
      qid: entry.qid,
      mode: entry.mode,
      cookie: entry.cookie,
      // Without the right to search the directory, a user may list its names but not stat them. The guard decides that at the walk.
      attr: call.user.standing === "owner" ? leases.attrOf(entry) : undefined,
    }));
  }
}
