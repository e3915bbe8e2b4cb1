import type { PeerFacts } from "./holding/standing.ts";
import type { PeerConnection } from "./wire/peer_connection.ts";
import { TOLD_MAX } from "./wire/peer_frames.ts";
import type { AskedPeer } from "./state_confirmation.ts";

/** A member of the mesh that has, or wants, a copy of the volume. */
export interface CopyPeer {
  /** Its public key, which the connection has proven: 64 hexadecimal digits. */
  readonly key: string;
  /** For people. */
  readonly name: string;
}

/** A peer that is connected. */
export interface Met {
  readonly peer: CopyPeer;
  /** All that are open. */
  readonly open: Set<PeerConnection>;
  /** Those that exchange. The last one is used: another may be there for a moment, where both sides connected at once. */
  readonly copies: PeerConnection[];
  readonly asked: AskedPeer;
  /** What it has, as it said last. */
  has?: string;
  isExchanging: boolean;
  /** Goes up with each exchange and each connection. */
  turn: number;
  /** While contents can be asked of it: resolves when that has begun. */
  fetching?: Promise<void>;
  /** It makes its first copy. */
  isCloning: boolean;
  /** All contents here are looked through in the exchange that goes on. */
  isHealing: boolean;
  /** The last session ended as records are gone: one of the two is to take the other one's state. */
  isGone: boolean;
  reason?: string;
  equalMs?: number;
}

/** Of a member's key, in hints. */
const KEY_DIGITS = 16;

/** The peers that are connected, by their keys. */
export class MetPeers {
  readonly #met = new Map<string, Met>();

  get size(): number {
    return this.#met.size;
  }

  get(key: string): Met {
    return this.#met.get(key)!;
  }

  /** Whether that is still the one. */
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

  /** One of its connections has ended. */
  left(met: Met, copy: PeerConnection): void {
    met.open.delete(copy);
    const at = met.copies.indexOf(copy);
    if (at >= 0) met.copies.splice(at, 1);
    if (met.open.size === 0) this.#met.delete(met.peer.key);
  }

  /** Of each that exchanges. */
  facts(): PeerFacts[] {
    return [...this.#met.values()].filter(({ copies }) => copies.length > 0)
      .map(({ peer, copies, isExchanging, has, reason, equalMs }) => {
        const { questions } = copies.at(-1)!;
        return { peer, has, isExchanging, reason, equalMs, holding: questions?.last, isOutdated: !questions };
      });
  }

  /** Of those that a hint names, the ones that are connected here as well. */
  keysOf(told: readonly string[]): string[] {
    if (told.length === 0) return [];
    const named = new Set(told);
    return [...this.#met.keys()].filter((key) => named.has(key.slice(0, KEY_DIGITS)));
  }
}

/** How a hint names members. */
export function toldOf(keys: readonly string[]): string[] {
  return keys.slice(0, TOLD_MAX).map((key) => key.slice(0, KEY_DIGITS));
}
