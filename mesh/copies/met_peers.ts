import type { PeerFacts } from "./holding/standing.ts";
import type { PeerConnection } from "./wire/peer_connection.ts";
import { TOLD_MAX } from "./wire/peer_frames.ts";
import type { AskedPeer } from "./state_confirmation.ts";

/** A member of the mesh that has, or wants, a replica of the volume. */
export interface CopyPeer {
  /** Its public key, which the connection has proven: 64 hexadecimal digits. */
  readonly key: string;
  /** Its name in the mesh. */
  readonly name: string;
}

/** A connected peer. */
export interface Met {
  readonly peer: CopyPeer;
  /** All its open connections. */
  readonly open: Set<PeerConnection>;
  /** The connections that run anti-entropy. The last is in use; a second exists for a moment if both sides dialled at once. */
  readonly copies: PeerConnection[];
  readonly asked: AskedPeer;
  /** Its last known heads. */
  has?: string;
  isExchanging: boolean;
  /** Incremented with each exchange and each connection, to recognize outdated results. */
  turn: number;
  /** Set while a channel for reads on demand is open. Resolves when it is ready. */
  fetching?: Promise<void>;
  /** It is fetching its first copy from this node. */
  isCloning: boolean;
  /** The running exchange verifies all local contents. */
  isHealing: boolean;
  /** The last session failed because needed records were deleted: one side must take the other's state. */
  isGone: boolean;
  reason?: string;
  equalMs?: number;
}

/** The length of a key prefix in a hint. */
const KEY_DIGITS = 16;

/** The connected peers, by their keys. */
export class MetPeers {
  readonly #met = new Map<string, Met>();

  get size(): number {
    return this.#met.size;
  }

  get(key: string): Met {
    return this.#met.get(key)!;
  }

  /** Whether this entry is still current. */
  has(met: Met): boolean {
    return this.#met.get(met.peer.key) === met;
  }

  [Symbol.iterator](): Iterator<Met> {
    return this.#met.values();
  }

  with(peer: CopyPeer): Met {
    let met = this.#met.get(peer.key);
    if (met === undefined) {
      const copies: PeerConnection[] = [];
      met = {
        ...{ peer, open: new Set(), copies },
        asked: { name: peer.name, send: (tree) => copies.at(-1)?.sendTree(tree) },
        ...{
          isExchanging: false,
          turn: 0,
          isCloning: false,
          isHealing: false,
          isGone: false,
        },
      };
      this.#met.set(peer.key, met);
    }
    return met;
  }

  /** Removes a connection, and the peer with its last one. */
  left(met: Met, copy: PeerConnection): void {
    met.open.delete(copy);
    const at = met.copies.indexOf(copy);
    if (at >= 0) met.copies.splice(at, 1);
    if (met.open.size === 0) this.#met.delete(met.peer.key);
  }

  /** The facts of each peer that has a replica. */
  facts(): PeerFacts[] {
    return [...this.#met.values()].filter(({ copies }) => copies.length > 0)
      .map(({ peer, copies, isExchanging, has, reason, equalMs }) => {
        const { questions } = copies.at(-1)!;
        return { peer, has, isExchanging, reason, equalMs, holding: questions?.last, isOutdated: !questions };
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
