import { lookup } from "node:dns/promises";
import { orAborted } from "../../../../lib/async/or_aborted.ts";
import { stretched } from "../../../../lib/time/slowdown.ts";
import { type QuicPath, QuicPort, type UdpAddress } from "../../quic/mod.ts";
import type { Identity, Incoming } from "../../tls/mod.ts";
import { hostOf } from "../address_book.ts";
import { isLoopback } from "../own_addresses.ts";
import { parseJson } from "../parcels.ts";
import type { Presence } from "../presence/presence.ts";
import type { Requests } from "../requests.ts";
import type { Key } from "../types.ts";
import { type Offer, offer, OFFERED_MAX, udpAddress, whyNoPath } from "./offer.ts";

export interface PuncherOptions {
  readonly identity: Identity;
  readonly incoming: Incoming;
  readonly presence: Presence;
  readonly requests: Requests;
  readonly closing: AbortSignal;
  addresses(): readonly string[];
}

const REFLECT_MS = 2500;
/** QUIC repeats its first packet after 1 and 3 s. */
const DIAL_MS = 5000;

/**
 * Punches holes. Each end learns its outer UDP address from the relay, the two swap addresses on their relayed link, and both
 * dial. Each router then takes the other end's packets for answers.
 */
export class Puncher {
  readonly #port: QuicPort;
  /** The members that are being dialled at their request. */
  readonly #answering = new Set<Key>();

  constructor(readonly at: UdpAddress, readonly options: PuncherOptions, onPath: (path: QuicPath) => void) {
    const { presence, closing } = options;
    closing.throwIfAborted();
    this.#port = new QuicPort(at, {
      ...options,
      onPath,
      isMember: (key) => presence.members.contacts.has(key),
    });
    closing.addEventListener("abort", () => this.#port.close());
  }

  /** Returns why this end's dial has failed, if it has. */
  async punch(key: Key): Promise<string | undefined> {
    const own = await this.#offerTo(key);
    const other = await this.options.requests.punch(key, own, offer);
    return await this.#dial(key, other) ? undefined : whyNoPath(own, other, this.at.port);
  }

  /** Throws EPROTO for a malformed offer. */
  async answer(key: Key, request: Uint8Array): Promise<Offer> {
    const other = parseJson(offer, request);
    if (other.addresses.length === 0) return { port: this.#port.port, addresses: [] };
    const own = await this.#offerTo(key);
    if (!this.#answering.has(key)) {
      this.#answering.add(key);
      this.#dial(key, other).finally(() => this.#answering.delete(key));
    }
    return own;
  }

  async #dial(key: Key, { addresses }: Offer): Promise<boolean> {
    const allowed = addresses.filter(isDialable);
    return allowed.length > 0 &&
      await this.#port.dial(key, allowed, this.#within(DIAL_MS)).then(() => true, () => false);
  }

  async #offerTo(key: Key): Promise<Offer> {
    const { presence, addresses } = this.options;
    const { port } = this.#port;
    const relay = presence.members.contacts.get(key)?.link?.relay;
    const seen = relay === undefined ? undefined : await this.#reflect(relay).catch(() => undefined);
    // Many routers keep the port, so the host that members see by TCP does where the relay takes no UDP.
    const outer = presence.members.direct.map(({ key }) => presence.seenBy(key) ?? "");
    const guessed = [...new Set([...outer, ...addresses().map(hostOf)])]
      .filter((host) => host !== seen?.host || port !== seen.port).map((host) => ({ host, port }));
    const all = [...seen ? [seen] : [], ...guessed].filter(isDialable);
    return { port, addresses: all.slice(0, OFFERED_MAX), seenPort: seen && seen.port };
  }

  /** Null if the relay listens and gets no packet. */
  async #reflect(relay: Key): Promise<UdpAddress | null | undefined> {
    const { presence: { members }, requests } = this.options;
    const name = hostOf(members.contacts.get(relay)?.link?.address ?? "");
    if (name === "") return undefined;
    const { port } = await requests.punch(relay, { port: this.#port.port, addresses: [] }, offer);
    const signal = this.#within(REFLECT_MS);
    const { address: host } = await orAborted(lookup(name, { order: "ipv4first" }), signal);
    return await this.#port.reflect(relay, { host, port }, signal).then(
      (seen) => udpAddress.parse(seen),
      () => null,
    );
  }

  #within(ms: number): AbortSignal {
    return AbortSignal.any([this.options.closing, AbortSignal.timeout(stretched(ms))]);
  }
}

/** Addresses that begin with zeros are left out, as an IPv4 address can hide in them. */
function isDialable(address: UdpAddress): boolean {
  const { host, port } = address;
  return udpAddress.safeParse(address).success && hostOf(`tcp!${host}!${port}`) !== "" && !isLoopback(host) &&
    !/^0*:/.test(host);
}
