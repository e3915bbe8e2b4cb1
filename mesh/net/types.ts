import type { Duplex } from "../../9p/mod.ts";
import type { Key } from "../member/mod.ts";
import type { ListenReport as NetReport } from "../tls/mod.ts";

export type { Key, NetReport };

/**
 * What a stream is for. `join` is the one kind that somebody who is no member may open; `sync ID` is an exchange of the
 * volume with that id.
 */
export type Kind = "9p" | "member" | "join" | `sync ${string}`;

/** A stream that somebody else has opened. */
export interface PeerStream {
  /** Proven: the other end holds this key. */
  readonly key: Key;
  readonly kind: Kind;
  /** Whoever takes it closes it. */
  readonly duplex: Duplex;
  /** The other end's address as this node sees it, `tcp!host!port`; "relayed" where it came through a member. */
  readonly from: string;
}

export interface NetOptions {
  /** The member's secret: Ed25519, PKCS#8 as PEM. */
  readonly secret: string;
  /** The id of the mesh. Hints and discovery stay within it. */
  readonly mesh: string;
  /** Where members can connect: `tcp!host!port`, port 0 for any. None: this node only dials. Default: all addresses, any port */
  readonly listen?: readonly string[];
  /** The port to try first where any will do. */
  readonly port?: number;
  /** Further addresses that members are told, as that of a router which forwards a port. */
  readonly announce?: readonly string[];
  /** Whether members who cannot reach each other may do so through this node, once others can reach it. Default: true */
  readonly relay?: boolean;
  /** Whether to look for members in the local network by multicast DNS; a test says where. Default: true */
  readonly mdns?: boolean | { readonly interface: string; readonly port: number };
  /**
   * How often two members tell each other that they are there, ms. Who has said nothing for three times as long is away.
   * Default: 1000
   */
  readonly beatMs?: number;
  /** Takes what others open. It is called only for members and for the kind `join`. */
  onStream(stream: PeerStream): void;
  /** Takes what a member has published. Hints may be lost, repeated and late. */
  onHint?(hint: { readonly from: Key; readonly bytes: Uint8Array }): void;
  /** A member came, went, or is reached another way now. */
  onPeer?(peer: Peer): void;
  /** Somebody was refused, or something failed that nobody waits for. */
  onReport?(report: NetReport): void;
}

/** A member as this node reaches it. */
export interface Peer {
  readonly key: Key;
  readonly way: "direct" | "relayed" | "away";
  /** The address in use, or the last one: `tcp!host!port`. */
  readonly address?: string;
  /** How long an answer of the other node takes, ms. */
  readonly latencyMs?: number;
  /** Since when `way` is so, ms since 1970. */
  readonly since: number;
  /** Why it could not be reached when last tried. */
  readonly reason?: string;
  /** It was reached, and does not take this node for a member. */
  readonly isRefused?: boolean;
}

/** What `lux9 mesh netcheck` tells. */
export interface NetCheck {
  /** Addresses of this node at which some member has reached it. */
  readonly reachable: readonly string[];
  /** Addresses of this node at which no member could reach it. */
  readonly unreachable: readonly string[];
  /** The TCP port that a router would have to forward to this machine, undefined where nothing is missing. */
  readonly forward?: number;
  /** Members that relay for this node now. */
  readonly relays: readonly Key[];
}

/** This node among the members of a mesh. */
export interface Net extends AsyncDisposable {
  readonly key: Key;
  /**
   * Opens a stream to a member: directly where there is a way, else through another member. The other end has proven that
   * it holds `key`.
   *
   * Throws EHOSTUNREACH where the member cannot be reached now, EACCES where it does not let this node in, ENOTCONN when
   * the net is closed, and the reason of `signal`.
   */
  connect(key: Key, kind: Kind, signal?: AbortSignal): Promise<Duplex>;
  /** Who may connect from now on. Whoever is not among them loses all connections at once. */
  allow(keys: Iterable<Key>): void;
  /** Tells all members that are connected, at most 16 KiB. It may be lost: whoever relies on it compares now and then. */
  publish(bytes: Uint8Array): void;
  /** The members that are allowed, without this node. */
  peers(): Peer[];
  /** Where others may reach this node: `tcp!host!port`, best first. */
  addresses(): string[];
  /** The port that was taken where any would do. */
  readonly chosenPort: number | undefined;
  /** Why this node does not listen at an address. It keeps trying. */
  readonly listenFailure: string | undefined;
  /** Keys that two processes use at once, as this node or a connected member sees it. This node's key may be among them. */
  twins(): Set<Key>;
  /**
   * Members through whom somebody can join who cannot reach this node, as `learn` takes them: `tcp!HOST!PORT!KEY`. None where this
   * node can be reached from everywhere, or nobody relays.
   */
  entrances(): string[];
  /** Where `key` may be. Kept beside what is known already; those that worked are tried first. */
  learn(key: Key, addresses: readonly string[]): void;
  netcheck(): Promise<NetCheck>;
  /** Ends all connections and whatever runs for them. */
  close(): Promise<void>;
}
