import { formatAddress, parseAddress } from "../../9p/mod.ts";
import type { TcpAddress } from "../tls/mod.ts";
import type { Key } from "./types.ts";

/** Addresses that are kept of one member: what comes from others is bounded. */
const ADDRESSES_MAX = 16;
const MEMBERS_MAX = 10_000;
const LENGTH_MAX = 300;

/** Where members may be, best first: what worked last, then what was learnt last. */
export class AddressBook {
  readonly #known = new Map<Key, string[]>();
  /** Who was reached at some address. */
  readonly #worked = new Set<Key>();

  /** How many are known. */
  get size(): number {
    return this.#known.size;
  }

  /** Adds what is an address of TCP, and leaves out the rest. Returns whether any of it was new. */
  learn(key: Key, addresses: readonly string[]): boolean {
    const known = this.#known.get(key) ?? [];
    const taken = addresses.slice(0, ADDRESSES_MAX).map(normal).filter((text) => text !== undefined);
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

  of(key: Key): TcpAddress[] {
    return (this.#known.get(key) ?? []).map((text) => parseAddress(text) as TcpAddress);
  }
}

/** Those of a list that somebody else has sent which are addresses of TCP, and may be dialled. */
export function tcpAddresses(texts: readonly string[]): TcpAddress[] {
  return texts.map(normal).filter((text) => text !== undefined).map((text) =>
    parseAddress(text) as TcpAddress
  );
}

/** Addresses that are nobody's: unspecified, link-local (where clouds have services of their own), multicast. */
const NOBODYS = /^(?:0\.|169\.254\.|2(?:2[4-9]|[345]\d)\.|::$|(?:fe[89ab]|ff[\da-f])[\da-f]:)/i;

function normal(text: string): string | undefined {
  if (text.length > LENGTH_MAX) return undefined;
  try {
    const address = parseAddress(text);
    return address.net === "tcp" && address.port > 0 && !NOBODYS.test(address.host)
      ? formatAddress(address)
      : undefined;
  } catch {
    return undefined;
  }
}
