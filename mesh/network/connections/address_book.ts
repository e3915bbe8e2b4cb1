import { formatAddress, parseAddress } from "../../../9p/mod.ts";
import type { TcpAddress } from "../tls/mod.ts";
import type { Key } from "./types.ts";

/** The most addresses that are kept for one member. */
const ADDRESSES_MAX = 16;
const MEMBERS_MAX = 10_000;
const LENGTH_MAX = 300;

/** The members' addresses, best first: the one that last worked, then the most recently learnt. */
export class AddressBook {
  readonly #known = new Map<Key, string[]>();
  /** The members that were reached at some address. */
  readonly #worked = new Set<Key>();

  /** The number of keys with addresses. */
  get size(): number {
    return this.#known.size;
  }

  /** Adds the valid TCP addresses among these. Returns whether any was new. */
  learn(key: Key, addresses: readonly string[]): boolean {
    const known = this.#known.get(key) ?? [];
    const taken = tcpAddresses(addresses.slice(0, ADDRESSES_MAX)).map((address) => formatAddress(address));
    const fresh = [...new Set(taken)].filter((text) => !known.includes(text));
    if (fresh.length === 0 || (known.length === 0 && this.#known.size >= MEMBERS_MAX)) return false;
    // The one that worked stays the first.
    this.#known.set(key, [...known.slice(0, 1), ...fresh, ...known.slice(1)].slice(0, ADDRESSES_MAX));
    return true;
  }

  hasWorked(key: Key): boolean {
    return this.#worked.has(key);
  }

  worked(key: Key, address: string): void {
    this.#worked.add(key);
    const others = this.#known.get(key)?.filter((text) => text !== address) ?? [];
    this.#known.set(key, [address, ...others].slice(0, ADDRESSES_MAX));
  }

  has(key: Key): boolean {
    return this.#known.has(key);
  }

  textsOf(key: Key): string[] {
    return [...this.#known.get(key) ?? []];
  }

  of(key: Key): TcpAddress[] {
    return (this.#known.get(key) ?? []).map((text) => parseAddress(text) as TcpAddress);
  }
}

/** The TCP addresses in a peer's list that may be dialled. */
export function tcpAddresses(texts: readonly string[]): TcpAddress[] {
  return texts.flatMap((text) => dialable(text) ?? []);
}

/** The host of a TCP address, or "". */
export function hostOf(text: string): string {
  return tcpAddresses([text])[0]?.host ?? "";
}

/** Addresses that are never dialled: unspecified, link-local (where clouds have their own services), multicast. */
const NOBODYS = /^(?:0\.|169\.254\.|2(?:2[4-9]|[345]\d)\.|::$|(?:fe[89ab]|ff[\da-f])[\da-f]:)/i;

function dialable(text: string): TcpAddress | undefined {
  if (text.length > LENGTH_MAX) return undefined;
  try {
    const address = parseAddress(text);
    return address.net === "tcp" && address.port > 0 && !NOBODYS.test(address.host) ? address : undefined;
  } catch {
    return undefined;
  }
}
