/** Limits for connections that have proven no key yet: each costs memory and a descriptor until its timeout. */
export interface LobbyLimits {
  readonly total: number;
  readonly perHost: number;
}

interface Guest {
  readonly host: string;
  close(): void;
}

/**
 * Bounds the connections that are still proving their key. A host at its limit is turned away. At the total limit the oldest
 * connection is closed, since an honest client finishes within moments.
 */
export class Lobby {
  readonly #guests = new Set<Guest>();
  readonly #perHost = new Map<string, number>();

  constructor(readonly limits: LobbyLimits) {}

  get size(): number {
    return this.#guests.size;
  }

  /** Returns the function to call when the connection is proven or closed; undefined if it is turned away. */
  enter(address: string, close: () => void): (() => void) | undefined {
    const host = hostOf(address);
    if ((this.#perHost.get(host) ?? 0) >= this.limits.perHost) return undefined;
    if (this.#guests.size >= this.limits.total) {
      const [oldest] = this.#guests;
      this.#leave(oldest);
      oldest.close();
    }
    const guest = { host, close };
    this.#guests.add(guest);
    this.#perHost.set(host, (this.#perHost.get(host) ?? 0) + 1);
    return () => this.#leave(guest);
  }

  closeAll(): void {
    for (const guest of this.#guests) guest.close();
  }

  #leave(guest: Guest): void {
    if (!this.#guests.delete(guest)) return;
    const left = this.#perHost.get(guest.host)! - 1;
    if (left > 0) this.#perHost.set(guest.host, left);
    else this.#perHost.delete(guest.host);
  }
}

/** One customer has a whole /64 of IPv6, so that counts as one host. */
function hostOf(address: string): string {
  if (!address.includes(":") || address.includes(".")) return address;
  const [head, tail] = address.replace(/%.*/, "").split("::");
  const groups = head === "" ? [] : head.split(":");
  const after = tail ? tail.split(":") : [];
  while (tail !== undefined && groups.length + after.length < 8) groups.push("0");
  return [...groups, ...after].slice(0, 4).join(":");
}
