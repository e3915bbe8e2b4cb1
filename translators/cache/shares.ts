/** Users beyond this number have one share together. */
const USERS_MAX = 1000;
const OTHERS = "others together";

/** The space that the results of one user take. */
export interface Share {
  readonly user: string;
  /** In the order of use. */
  readonly keys: Set<string>;
  bytes: number;
}

/** Tracks results by user, so that eviction takes from the user who has the most. */
export class Shares {
  readonly #shares = new Map<string, Share>();

  /** Adds a result, as the one used last, and returns the share that it is now in. */
  add(user: string, key: string, bytes: number): Share {
    const name = this.#shares.has(user) || this.#shares.size < USERS_MAX ? user : OTHERS;
    const share = this.#shares.getOrInsertComputed(name, () => ({ user: name, keys: new Set(), bytes: 0 }));
    share.keys.add(key);
    share.bytes += bytes;
    return share;
  }

  use({ keys }: Share, key: string): void {
    keys.delete(key);
    keys.add(key);
  }

  remove(share: Share, key: string, bytes: number): void {
    share.keys.delete(key);
    share.bytes -= bytes;
    if (share.keys.size === 0) this.#shares.delete(share.user);
  }

  /** The result to evict: among those that `mayGo`, the least recently used of the user who has the most. */
  first(most: "bytes" | "files", mayGo: (key: string) => boolean): string | undefined {
    const amount = ({ keys, bytes }: Share) => most === "bytes" ? bytes : keys.size;
    for (const { keys } of [...this.#shares.values()].sort((a, b) => amount(b) - amount(a))) {
      for (const key of keys) if (mayGo(key)) return key;
    }
    return undefined;
  }
}
