import type { Entry, MaybePromise } from "./file_server.ts";
import { then } from "./file_server.ts";
import type { U64 } from "../qid.ts";

/**
 * A directory's listing with entries of one's own before those of another server. That server's cookies may
 * be any number, so the cookies given out are positions in this listing, which stay valid as long as the
 * directory is open.
 */
export class SplicedListing {
  /** The server's cookies behind our own entries, position by position. */
  readonly #cookies: U64[] = [0];

  /** `rest` lists the other server's entries after a cookie of its own. */
  constructor(
    readonly first: readonly Entry[],
    readonly rest: (cookie: U64, max: number) => MaybePromise<Entry[]>,
  ) {}

  list(cookie: U64, max: number): MaybePromise<Entry[]> {
    const { first } = this;
    const position = Number(cookie);
    if (position < first.length) {
      return first.slice(position, position + max).map((entry, i) => ({
        ...entry,
        cookie: position + i + 1,
      }));
    }
    const from = this.#cookies[position - first.length];
    if (from === undefined) return [];
    return then(this.rest(from, max), (entries) =>
      entries.map((entry, i) => {
        const at = position - first.length + i + 1;
        this.#cookies[at] = entry.cookie;
        return { ...entry, cookie: first.length + at };
      }));
  }
}
