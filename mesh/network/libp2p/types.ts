import type { Key } from "../../membership/mod.ts";
import type { Incoming } from "../tls/mod.ts";

/** `judge` and `take` get the streams that members open, as for direct streams. `report` gets offences and failures. */
export interface P2pOptions extends Incoming {
  /** The member's secret, as PEM. Its key is the peer id. */
  readonly secret: string;
  /** Names this process, so that neighbours can tell it from another one with the same key. At most 64 characters. */
  readonly run: string;
  /** Whether members may use this node as a circuit relay. */
  readonly relay: boolean;
  /** Whether to use multicast DNS. */
  readonly mdns: boolean;
  /** The heartbeat interval. A link that is silent for three beats has ended. */
  readonly beatMs: number;
  /** A link has begun, or has moved to another connection. */
  onLink(link: Link): void;
  /** The last connection with `key` has ended: by missed heartbeats if `isSilent`. A Worker that dies ends all links. */
  onUnlink(key: Key, reason: string, isSilent: boolean): void;
  /** Multicast DNS has named addresses of a key, `tcp!host!port`. Nothing is proven, and it need not be a member. */
  onFound(key: Key, addresses: readonly string[]): void;
  /** Two processes answer with this key at once. Called again for as long as both keep connecting. */
  onTwin(key: Key): void;
}

/** The libp2p connection with a member. Of several connections, a direct one is kept. */
export interface Link {
  readonly key: Key;
  /** The other end's address, `tcp!host!port`, or "relayed". It can be dialled only if `isDialler`. */
  readonly address: string;
  /** The member that relays the connection. */
  readonly relay?: Key;
  /** Whether this node dialled. */
  readonly isDialler: boolean;
  /**
   * - `node`: a Lux9 node, with heartbeats and streams.
   * - `stock`: another libp2p program, with gossip at most.
   */
  readonly speaks: "node" | "stock";
  /** The round-trip time of a recent heartbeat. It changes without an event. */
  readonly latencyMs?: number;
}

/** `ignore` drops a message. `reject` also counts against the member that forwarded it. */
export type Verdict = "accept" | "ignore" | "reject";

export interface Topic {
  /**
   * Called once for each new message, which it may keep. Only an accepted one is forwarded. An exception counts as `ignore`, and
   * is reported. `from` is the proven neighbour that forwarded it. Messages name no author: sign the data where that matters.
   */
  validate(bytes: Uint8Array, from: Key): Verdict | Promise<Verdict>;
  /** Members for which this is false get nothing of the topic, and their messages are dropped. Asked again at each `allow`. */
  admits?(key: Key): boolean;
}

/** Messages are identified by their topic and bytes, so the same bytes are validated only once within a minute, whatever the verdict. */
export const GOSSIP_BYTES_MAX = 128 * 1024;
