import type { Duplex } from "../../../9p/mod.ts";
import type { Key } from "../../membership/mod.ts";
import type { ListenReport as NetReport } from "../tls/mod.ts";

export type { Key, NetReport };

/** The purpose of a stream: a word, and maybe a blank and an argument. Only `join` is open to non-members. */
export type Kind = string;

/** An incoming stream. */
export interface PeerStream {
  /** Proven: the other end holds this key. */
  readonly key: Key;
  readonly kind: Kind;
  /** The receiver closes it. */
  readonly duplex: Duplex;
}

export interface NetOptions {
  /** The member's secret: Ed25519, PKCS#8 as PEM. */
  readonly secret: string;
  /** The id of the mesh. */
  readonly mesh: string;
  /** Where members can connect: `tcp!host!port`, port 0 for any. None: this node only dials. Default: all addresses, any port */
  readonly listen?: readonly string[];
  /** The port to try first for an address with port 0. */
  readonly port?: number;
  /** Further addresses to announce, such as the address of a router which forwards a port. */
  readonly announce?: readonly string[];
  /** The external addresses that a router has mapped to this node now. They are announced too. */
  mapped?(): readonly string[];
  /** Whether this node relays for members that cannot reach each other. Default: true */
  readonly relay?: boolean;
  /** Whether to look for members in the local network by multicast DNS. Default: true */
  readonly mdns?: boolean;
  /** The heartbeat interval. A member that is silent for three beats is away. Default: 1000 */
  readonly beatMs?: number;
  /** The most neighbours. All nodes of a mesh need the same. Default: `degree()` */
  readonly degree?: number;
  /** The size of the mesh at the start. A node of a large one does not begin with a question by multicast DNS. */
  readonly members?: number;
  /** A small value that JSON can hold. Other members read it with `Net.about`. */
  readonly about?: unknown;
  /** Whether a member is refused for its version. It keeps only the streams that tell versions and carry revocations. */
  isOutdated?(key: Key): boolean;
  /** The kinds that members may open besides the mesh's own: each word with the form of its argument. */
  readonly streams?: ReadonlyMap<string, RegExp>;
  /** Takes incoming streams: those of members, and those of the kind `join`. */
  onStream(stream: PeerStream): void;
  /** Called when a member has come or gone, and when a neighbour is reached another way. */
  onPeer?(peer: Peer): void;
  /** Called when `isNeighbour` has changed for some members. */
  onNeighbours?(): void;
  /** Called when a member's process has restarted so fast that the member was never away. */
  onRestart?(peer: Peer): void;
  /** Called when a member has announced other addresses. */
  onAddresses?(key: Key, addresses: readonly string[]): void;
  /** Called for a refused connection, or a failure in the background. */
  onReport?(report: NetReport): void;
}

export interface ConnectOptions {
  /** Uses only the libp2p link, if there is one. Such a stream takes no socket, but is slower and ends with the Worker. */
  readonly overLibp2p?: boolean;
}

/** A member as this node reaches it. */
export interface Peer {
  readonly key: Key;
  readonly way: "direct" | "relayed" | "away";
  /** It is there, but this node knows that from other members only, and has no route of its own. `way` is `relayed`. */
  readonly isUnchecked?: boolean;
  /** The address in use, or the last one: `tcp!host!port`, or `udp!host!port` for a punched path. */
  readonly address?: string;
  /** The round-trip time of a heartbeat. Only members with a link have one. */
  readonly latencyMs?: number;
  /** When it came or went, or its link changed `way`, ms since 1970. */
  readonly since: number;
  /** Why the last attempt to reach it failed. */
  readonly reason?: string;
  /** It was reached, but does not consider this node a member. */
  readonly isRefused?: boolean;
  /** It is there, and is one of the few to which this node keeps a connection. The other end mostly agrees. */
  readonly isNeighbour: boolean;
}

/** `ignore` drops a message. `reject` also counts it against the member that passed it on. */
export type Verdict = "accept" | "ignore" | "reject";

export interface Topic {
  /** Takes a message, and decides whether it is forwarded. `from` is the neighbour that passed it on, not its author. */
  validate(bytes: Uint8Array, from: Key): Verdict | Promise<Verdict>;
  /** Whether a member may send and get the topic's messages. It is asked again when the membership changes. Default: all may */
  admits?(key: Key): boolean;
}

/** Hints to all members. A message may be lost or come twice, and equal bytes count as one message. */
export interface Gossip {
  /** Returns the function that unsubscribes. A subscription outlasts a pause and a restart of libp2p. */
  subscribe(name: string, topic: Topic): () => void;
  /** Sends at most 128 KiB, on a topic that this node subscribes to. The sender's own `validate` is not called. */
  publish(name: string, bytes: Uint8Array): void;
}

/** The result of `lux9 mesh netcheck`. */
export interface NetCheck {
  /** Addresses of this node at which some member has reached it. */
  readonly reachable: readonly string[];
  /** Addresses of this node at which no member could reach it. */
  readonly unreachable: readonly string[];
  /** No member was connected that could try the addresses. */
  readonly untried?: true;
  /** The TCP port that a router would have to forward to this machine; undefined if none is needed. */
  readonly forward?: number;
  /** Members that relay for this node now. */
  readonly relays: readonly Key[];
  /** The members that this node reaches through a relay only, and why. */
  readonly relayed: readonly { readonly key: Key; readonly reason: string }[];
}
