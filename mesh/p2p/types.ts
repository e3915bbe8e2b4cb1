import type { Duplex } from "../../9p/mod.ts";
import type { Key } from "../member/mod.ts";
import type { Incoming, MemberStream } from "../tls/mod.ts";

/** `judge` and `take` get the streams that members open, as for direct streams. `report` gets offences and failures. */
export interface P2pOptions extends Incoming {
  /** The member's secret, as PEM. Its key is the peer id. */
  readonly secret: string;
  /** Names this process, so that neighbours can tell it from another one with the same key. At most 64 characters. */
  readonly run: string;
  /** Whether members may use this node as a circuit relay. */
  readonly relay: boolean;
  /** Whether to use multicast DNS. Tests pass a port. */
  readonly mdns: boolean | { readonly port: number };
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
   * - `old`: a node of the first release, with streams alone. Its connection is carried or relayed.
   * - `stock`: another libp2p program, with gossip at most.
   */
  readonly speaks: "node" | "old" | "stock";
  /** The round-trip time of a recent heartbeat. It changes without an event. */
  readonly latencyMs?: number;
}

/** `ignore` drops a message. `reject` also counts against the member that forwarded it. */
export type Verdict = "accept" | "ignore" | "reject";

export interface GossipMessage {
  /** The receiver may keep it. */
  readonly data: Uint8Array;
  /** The neighbour that forwarded it, which is proven. Messages name no author: sign the data where that matters. */
  readonly from: Key;
}

export interface TopicOptions {
  /** Called once for each new message. Only an accepted one is forwarded. An exception counts as `ignore`, and is reported. */
  validate(message: GossipMessage): Verdict | Promise<Verdict>;
  /** Members for which this is false get nothing of the topic, and their messages are dropped. Asked again at each `allow`. */
  isOpenTo?(key: Key): boolean;
}

/** Messages are identified by their topic and bytes, so the same bytes are validated only once within a minute, whatever the verdict. */
export const GOSSIP_BYTES_MAX = 128 * 1024;

/**
 * This node's libp2p peer, which runs in a supervised Worker. It dials only when asked. A new Worker is given the members,
 * addresses, relays and topics again; links are not dialled again.
 */
export interface P2p {
  /** Sets the keys that may connect. All others lose their connections at once. */
  allow(keys: Iterable<Key>): void;
  /** Sets this node's addresses, `tcp!host!port`, for identify and multicast DNS. */
  announce(addresses: readonly string[]): void;
  /** Asks the local network for libp2p peers. Nothing asks periodically, as every peer there answers. */
  lookAround(): void;

  /** Runs libp2p on a duplicate of an accepted socket. `fd` must stay open until this resolves, which it does when the other end has proven a member's key, or is closed. */
  accept(fd: number, address: string): Promise<void>;
  /** Runs libp2p on a proven stream with a node of the first release, until either ends. One of both ends is the dialler. */
  carry(key: Key, isDialler: boolean, stream: Duplex & { readonly address?: string }): void;

  readonly links: ReadonlyMap<Key, Link>;
  /**
   * Connects directly, racing the addresses (`tcp!host!port`), unless there is a direct link. It replaces a relayed one.
   * Throws EACCES if another key answers or the member hangs up on this node, EPROTO if the port speaks no libp2p (as that
   * of the first release), EHOSTUNREACH, or the reason of `signal`.
   */
  dial(key: Key, addresses: readonly string[], signal?: AbortSignal): Promise<Link>;
  /** Connects through `relay`, unless there is a link. This node needs a direct or carried link with `relay`, and `key` a reservation there. */
  dialThrough(key: Key, relay: Key, signal?: AbortSignal): Promise<Link>;
  /** Ends the link, and the streams on it. */
  hangUp(key: Key, reason: string): void;
  /** Ends the link unless it carries streams or circuits, or its member is among the relays of `reserve`. */
  hangUpIfIdle(key: Key): void;
  /** Opens a stream on the link. Throws EHOSTUNREACH without a link, the other end's refusal of `kind`, or the reason of `signal`. */
  open(key: Key, kind: string, signal?: AbortSignal): Promise<MemberStream>;

  /** Sets the relays through which others may reach this node. Each is asked whenever it has a direct or carried link. */
  reserve(relays: Iterable<Key>): void;
  /** The relays that hold a reservation for this node now. */
  readonly reserved: ReadonlySet<Key>;

  /** Returns the function that unsubscribes. A topic has one subscriber. */
  subscribe(topic: string, options: TopicOptions): () => void;
  /** A hint: it is lost unless this node and a neighbour subscribe and the Worker runs. Throws EMSGSIZE above `GOSSIP_BYTES_MAX`. */
  publish(topic: string, data: Uint8Array): void;

  close(): Promise<void>;
}
