import { formatAddress, parseAddress } from "../../../9p/mod.ts";
import { isKey, type TcpAddress } from "../tls/mod.ts";
import { tcpAddresses } from "./address_book.ts";
import { isIPv6, isPublic, isPublicName } from "./own_addresses.ts";
import type { Key } from "./types.ts";

/** A relay through which a new node can join if it cannot reach its inviter. */
export interface Entrance {
  readonly key: Key;
  readonly address: TcpAddress;
}

/** A member's description of itself. */
interface Offer {
  readonly relays: boolean;
  readonly addresses: readonly string[];
}

const ENTRANCES_MAX = 2;

/** The publicly reachable relays, as invitations name them: `tcp!HOST!PORT!KEY`. */
export function entrancesBy(offers: Iterable<readonly [Key, Offer | undefined]>): string[] {
  return [...offers].flatMap(([key, offer]) => {
    const open = tcpAddresses(offer?.relays ? offer.addresses : []).filter(({ host }) =>
      isPublic(host) || isPublicName(host)
    );
    const address = open.find(({ host }) => !isIPv6(host)) ?? open.at(0);
    return address ? [{ key, address }] : [];
  })
    // IPv4 first: a home router also gives out public IPv6 addresses, but blocks incoming connections.
    .sort((a, b) => Number(isIPv6(a.address.host)) - Number(isIPv6(b.address.host)))
    .slice(0, ENTRANCES_MAX).map(({ key, address }) => `${formatAddress(address)}!${key}`);
}

/** The entrances in a list of addresses. */
export function readEntrances(texts: readonly string[]): Entrance[] {
  return texts.slice(0, 16).flatMap((text) => {
    const place = text.lastIndexOf("!");
    const key = text.slice(place + 1);
    if (!isKey(key)) return [];
    return tcpAddresses([text.slice(0, place)]).map((address) => ({ key, address }));
  }).slice(0, ENTRANCES_MAX);
}

/** Whether one of these is a public address. */
export function isOpen(addresses: readonly string[]): boolean {
  return addresses.some((text) => {
    const address = parseAddress(text);
    return address.net === "tcp" && isPublic(address.host);
  });
}

/** Whether every network reaches one of these: many have no IPv6. */
export function isOpenToAll(addresses: readonly string[]): boolean {
  return isOpen(addresses.filter((text) => !isIPv6(text)));
}
