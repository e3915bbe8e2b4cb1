import { formatAddress } from "../../../../9p/mod.ts";
import { dialDirect, type Identity } from "../../tls/mod.ts";
import { hostOf, tcpAddresses } from "../address_book.ts";
import { isOpen, isOpenToAll } from "../entrances.ts";
import type { Listeners } from "../listeners.ts";
import { isIPv6, isPublic, isPublicName, isYggdrasil } from "../own_addresses.ts";
import type { Key, NetCheck } from "../types.ts";

export interface ReachabilityOptions {
  readonly identity: Identity;
  readonly closing: AbortSignal;
  readonly announce: readonly string[];
  mapped?(): readonly string[];
  readonly listeners: Listeners;
  witnesses(): Witness[];
  /** The members that are there and no witnesses. Asking one makes a link. */
  others(): (Pick<Witness, "askReached"> & { readonly addresses: readonly string[] })[];
}

/** A member that is directly connected. */
export interface Witness {
  /** This node's host as the member sees it. */
  readonly seen: string | undefined;
  /** Asks at which of these addresses the member reaches this node. Returns none if it does not answer in time. */
  askReached(addresses: readonly string[], maxMs: number): Promise<string[]>;
}

/** How long a member tries to reach this node when it is asked to. */
const TRY_MS = 3000;
/** The most members that are asked, observed hosts that are considered, and addresses that are tried. */
const ASKED_MAX = 8;
const SEEN_MAX = 4;
const TRIED_MAX = 16;
/** The most members with Yggdrasil that are asked beside the witnesses. */
const YGGDRASIL_ASKED_MAX = 2;
/** The listeners' addresses that come before the external ones, since lists are cut short: one or two of each kind. */
const FIRST_OWN = 4;

/** This node's addresses: those it listens at, the configured announcements, and external ones that members have confirmed. */
export class Reachability {
  /** External addresses, as of a router that forwards a port, at which a member has reached this node. */
  #found: readonly string[] = [];

  constructor(readonly options: ReachabilityOptions) {}

  get addresses(): string[] {
    const { listeners: { addresses: own }, announce, mapped } = this.options;
    const external = [...announce, ...mapped?.() ?? [], ...this.#found];
    return [...new Set([...own.slice(0, FIRST_OWN), ...external, ...own.slice(FIRST_OWN)])];
  }

  /** Asks members to try the addresses of this node. */
  async check(): Promise<Omit<NetCheck, "relays" | "relayed">> {
    const seen = this.#seen();
    const asked = [...new Set([...seen, ...this.addresses])].slice(0, TRIED_MAX);
    const witnesses = this.options.witnesses().slice(0, ASKED_MAX);
    const answers = await Promise.all(witnesses.map((one) => one.askReached(asked, 2 * TRY_MS)));
    const reached = new Set(answers.flat());
    const missed = asked.filter((address) => !reached.has(address));
    for (const address of await this.#askInYggdrasil(missed)) reached.add(address);
    this.#found = seen.filter((address) => reached.has(address));
    const isUntried = witnesses.length === 0 && reached.size === 0;
    const usable = isUntried ? this.addresses : [...reached];
    // A member in the same network reaches an IPv6 address that the router blocks for all others.
    const isReached = (this.addresses.every(isIPv6) ? isOpen : isOpenToAll)(usable) ||
      usable.map(hostOf).some(isPublicName);
    const needsNoRouter = this.addresses.length > 0 &&
      tcpAddresses(this.addresses).every(({ host }) => isYggdrasil(host));
    return {
      reachable: asked.filter((address) => reached.has(address)),
      unreachable: this.addresses.filter((address) => !reached.has(address)),
      ...isUntried && { untried: true },
      forward: isReached || needsNoRouter ? undefined : this.options.listeners.ports[0],
    };
  }

  /** Dials a member's addresses at its request, and returns those that work. */
  async try(key: Key, addresses: readonly string[]): Promise<string[]> {
    const { identity, closing } = this.options;
    const signal = AbortSignal.any([closing, AbortSignal.timeout(TRY_MS)]);
    const tried = tcpAddresses(addresses).map(async (address) => {
      const stream = await dialDirect(identity, address, key, "try", signal).catch(() => undefined);
      stream?.close();
      return stream ? [formatAddress(address)] : [];
    });
    return (await Promise.all(tried)).flat();
  }

  /** Only members that run Yggdrasil reach an address there, and in a large mesh none of them need be a neighbour. */
  async #askInYggdrasil(addresses: readonly string[]): Promise<string[]> {
    const isInside = (address: string) => isYggdrasil(hostOf(address));
    const asked = addresses.filter(isInside);
    if (asked.length === 0) return [];
    const members = this.options.others().filter(({ addresses }) => addresses.some(isInside));
    const answers = members.slice(0, YGGDRASIL_ASKED_MAX).map((one) => one.askReached(asked, 2 * TRY_MS));
    return (await Promise.all(answers)).flat();
  }

  /** The public hosts that members see this node as, with its ports: its addresses if a router forwards them. */
  #seen(): string[] {
    const hosts = new Set(this.options.witnesses().map(({ seen }) => seen ?? ""));
    return [...hosts].filter(isPublic).slice(0, SEEN_MAX).flatMap((host) =>
      this.options.listeners.ports.map((port) => formatAddress({ net: "tcp", host, port }))
    );
  }
}
