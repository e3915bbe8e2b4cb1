import type { PeerId } from "@libp2p/interface";

/** The store of libp2p's relay service, which is private there. */
export interface RelayStore {
  readonly reservations: {
    get(peer: PeerId): { readonly signal: { clear(): void } } | undefined;
    keys(): Iterable<PeerId>;
    delete(peer: PeerId): boolean;
  };
  reserve(peer: PeerId, ...rest: unknown[]): unknown;
}

/**
 * Lets the reservations that this node grants last as long as their holders are members.
 *
 * libp2p ends one by a timer of two hours, which keeps a removed member's buffers alive. A renewal also sets a timer that no
 * later renewal cancels (`reset` of retimeable-signal), so the relay would drop a reservation that its holder still relies on.
 */
export class GrantedReservations {
  constructor(readonly store: RelayStore) {
    const reserve = store.reserve.bind(store);
    store.reserve = (peer, ...rest) => {
      store.reservations.delete(peer);
      const result = reserve(peer, ...rest);
      store.reservations.get(peer)?.signal.clear();
      return result;
    };
  }

  dropWhere(isStranger: (peer: PeerId) => boolean): void {
    for (const peer of [...this.store.reservations.keys()].filter(isStranger)) {
      this.store.reservations.delete(peer);
    }
  }
}
