import type { Duplex } from "../../9p/mod.ts";
import type { Key } from "../member/mod.ts";
import type { ListenReport as NetReport } from "../tls/mod.ts";

export type { Key, NetReport };

/** What a stream is for. Only `join` is open to non-members; `sync ID` is an exchange of the shared volume with that id. */
export type Kind = "9p" | "member" | "join" | `sync ${string}`;

/** An incoming stream. */
export interface PeerStream {
  /** Proven: the other end holds this key. */
  readonly key: Key;
  readonly kind: Kind;
  /** The receiver closes it. */
  readonly duplex: Duplex;
  /** The other end's address as this node sees it, `tcp!host!port`; "relayed" if it came through a member. */
  readonly from: string;
}

export interface NetOptions {
  /** The member's secret: Ed25519, PKCS#8 as PEM. */
  readonly secret: string;
  /** The id of the mesh. Hints and discovery stay within it. */
  readonly mesh: string;
  /** Where members can connect: `tcp!host!port`, port 0 for any. None: this node only dials. Default: all addresses, any port */
  readonly listen?: readonly string[];
  /** The port to try first for an address with port 0. */
  readonly port?: number;
  /** Further addresses to announce, such as that of a router which forwards a port. */
  readonly announce?: readonly string[];
  /** Whether this node relays for members that cannot reach each other. Default: true */
  readonly relay?: boolean;
  /** Whether to look for members in the local network by multicast DNS. Tests pass an interface and port. Default: true */
  readonly mdns?: boolean | { readonly interface: string; readonly port: number };
  /** The heartbeat interval. A member that is silent for three beats is away. Default: 1000 */
  readonly beatMs?: number;
  /** Takes incoming streams: those of members, and those of the kind `join`. */
  onStream(stream: PeerStream): void;
  /** Takes what a member has published. Hints may be lost, repeated and late. */
  onHint?(hint: { readonly from: Key; readonly bytes: Uint8Array }): void;
  /** Called when a member has connected, gone away, or is reached another way. */
  onPeer?(peer: Peer): void;
  /** Called for a refused connection, or a failure in the background. */
  onReport?(report: NetReport): void;
}

/** A member as this node reaches it. */
export interface Peer {
  readonly key: Key;
  readonly way: "direct" | "relayed" | "away";
  /** The address in use, or the last one: `tcp!host!port`. */
  readonly address?: string;
  /** The round-trip time. */
  readonly latencyMs?: number;
  /** When `way` last changed, ms since 1970. */
  readonly since: number;
  /** Why the last attempt to reach it failed. */
  readonly reason?: string;
  /** It was reached, but does not consider this node a member. */
  readonly isRefused?: boolean;
}

/** The result of `lux9 mesh netcheck`. */
export interface NetCheck {
  /** Addresses of this node at which some member has reached it. */
  readonly reachable: readonly string[];
  /** Addresses of this node at which no member could reach it. */
  readonly unreachable: readonly string[];
  /** The TCP port that a router would have to forward to this machine; undefined if none is needed. */
  readonly forward?: number;
  /** Members that relay for this node now. */
  readonly relays: readonly Key[];
}

/** This node's connections to the members of a mesh. */
export interface Net extends AsyncDisposable {
  readonly key: Key;
  /**
   * Opens a stream to a member: directly if possible, else through a relay. The other end has proven that it holds `key`.
   *
   * Throws EHOSTUNREACH if the member cannot be reached now, EACCES if it refuses this node, ENOTCONN if the net is closed,
   * and the reason of `signal`.
   */
  connect(key: Key, kind: Kind, signal?: AbortSignal): Promise<Duplex>;
  /** Sets the keys that may connect. All others lose their connections at once. */
  allow(keys: Iterable<Key>): void;
  /** Sends a hint of at most 16 KiB to all connected members. It may be lost, so a protocol on top must compare periodically. */
  publish(bytes: Uint8Array): void;
  /** The members that are allowed, without this node. */
  peers(): Peer[];
  /** Where others may reach this node: `tcp!host!port`, best first. */
  addresses(): string[];
  /** The port that was chosen for port 0. */
  readonly chosenPort: number | undefined;
  /** Why this node does not listen at an address. It keeps trying. */
  readonly listenFailure: string | undefined;
  /** Keys that two processes use at once, as this node or a connected member sees it. This node's key may be among them. */
  twins(): Set<Key>;
  /**
   * The members through which a new node can join if it cannot reach this one, as `learn` takes them: `tcp!HOST!PORT!KEY`.
   * Empty if this node is publicly reachable, or no member relays.
   */
  entrances(): string[];
  /** Adds addresses of `key` to the known ones. The one that last worked is tried first. */
  learn(key: Key, addresses: readonly string[]): void;
  netcheck(): Promise<NetCheck>;
  /** Ends all connections, timers and Workers. */
  close(): Promise<void>;
}
