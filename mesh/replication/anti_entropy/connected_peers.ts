import { STALL_MS } from "../../../lib/stages/mod.ts";
import type { PeerFacts } from "./holding/peer_states.ts";
import type { PeerConnection } from "./wire/peer_connection.ts";
import { TOLD_MAX } from "./wire/peer_frames.ts";
import type { AskedPeer } from "./state_confirmation.ts";
import type { RefusedRecords } from "./outcome.ts";

/** A member of the mesh that has, or wants, a replica of the volume. */
export interface PeerIdentity {
  /** Its public key, which the connection has proven: 64 hexadecimal digits. */
  readonly key: string;
  /** Its name in the mesh. */
  readonly name: string;
}

/** A connected peer. */
export interface ConnectedPeer {
  readonly peer: PeerIdentity;
  /** All its open connections. */
  readonly open: Set<PeerConnection>;
  /** The connections that run anti-entropy. The last is in use; a second exists for a moment after a new dial. */
  readonly connections: PeerConnection[];
  readonly asked: AskedPeer;
  /** How the connection in use came about, unless it is held. */
  opening?: { readonly isDialled: boolean; readonly atMs: number };
  /** Its last known heads. */
  has?: string;
  isExchanging: boolean;
  /** When the running exchange began, or last carried a message. */
  movedMs: number;
  /** Incremented with each exchange and each connection, to recognize outdated results. */
  turn: number;
  /** Set while a channel for reads on demand is open. Resolves with whether it got ready. */
  fetching?: Promise<boolean>;
  /** It is fetching its first copy from this node. */
  isCloning: boolean;
  /** The running exchange verifies all local contents. */
  isHealing: boolean;
  /** The last session failed because needed records were deleted: one side must take the other's state. */
  needsStateTransfer: boolean;
  reason?: string;
  /** The records that it refused in the last finished exchange. */
  refused?: RefusedRecords;
  equalMs?: number;
}

/** The length of a key prefix in a hint. */
const KEY_DIGITS = 16;

/** The connected peers, by their keys. */
export class ConnectedPeers {
  readonly #met = new Map<string, ConnectedPeer>();

  get(key: string): ConnectedPeer {
    return this.#met.get(key)!;
  }

  find(key: string): ConnectedPeer | undefined {
    return this.#met.get(key);
  }

  /** The keys of the peers that have a replica. */
  keys(): string[] {
    return [...this.#met].flatMap(([key, { connections }]) => connections.length > 0 ? [key] : []);
  }

  /** Whether this entry is still current. */
  has(met: ConnectedPeer): boolean {
    return this.#met.get(met.peer.key) === met;
  }

  [Symbol.iterator](): Iterator<ConnectedPeer> {
    return this.#met.values();
  }

  with(peer: PeerIdentity): ConnectedPeer {
    return this.#met.getOrInsertComputed(peer.key, () => {
      const connections: PeerConnection[] = [];
      return {
        peer,
        open: new Set(),
        connections,
        asked: { name: peer.name, send: (tree) => connections.at(-1)?.sendTree(tree) },
        isExchanging: false,
        movedMs: 0,
        turn: 0,
        isCloning: false,
        isHealing: false,
        needsStateTransfer: false,
      };
    });
  }

  /** Removes a connection, and the peer with its last one. */
  left(met: ConnectedPeer, connection: PeerConnection): void {
    met.open.delete(connection);
    const at = met.connections.indexOf(connection);
    if (at >= 0) met.connections.splice(at, 1);
    if (met.open.size === 0) this.#met.delete(met.peer.key);
  }

  /** The facts of each peer that has a replica. */
  facts(): PeerFacts[] {
    return [...this.#met.values()].filter(({ connections }) => connections.length > 0)
      .map(({ peer, connections, isExchanging, movedMs, has, reason, refused, equalMs }) => {
        const { questions } = connections.at(-1)!;
        return {
          peer,
          has,
          isExchanging,
          ...isExchanging && performance.now() - movedMs > STALL_MS && { isSilent: true },
          reason: reason ?? refused?.reason,
          equalMs,
          holding: questions.last,
        };
      });
  }

  /** The full keys of the connected peers that a hint names. */
  keysOf(told: readonly string[]): string[] {
    if (told.length === 0) return [];
    const named = new Set(told);
    return [...this.#met.keys()].filter((key) => named.has(key.slice(0, KEY_DIGITS)));
  }
}

/** The key prefixes for a hint. */
export function toldOf(keys: readonly string[]): string[] {
  return keys.slice(0, TOLD_MAX).map((key) => key.slice(0, KEY_DIGITS));
}
