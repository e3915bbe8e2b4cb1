import type { PeerId } from "@libp2p/interface";
import { within } from "../../../../lib/async/pause.ts";
import { reasonOf } from "../../../../os/mod.ts";
import type { Post } from "../messages.ts";
import type { Links } from "./links.ts";
import type { PeerConnection } from "./peer_connection.ts";

/** The store of libp2p's circuit transport. It renews its reservations, and drops each with its connection. */
export interface ReservationStore {
  addRelay(relay: PeerId, type: "configured"): Promise<unknown>;
  hasReservation(relay: PeerId): boolean;
  /** `expire` is in seconds since 1970, by the relay's clock. */
  getReservation(relay: PeerId): { expire: bigint } | undefined;
  /** Private in libp2p: the relays that have failed once, which it never asks again. */
  relayFilter: { has(id: Uint8Array): boolean; add(id: Uint8Array): void };
}

const RESERVE_MS = 10_000;
/** The interval at which a relay that refused is asked again. */
const REST_MS = 10_000;
/**
 * A relay keeps a reservation for two hours. libp2p plans the renewal by comparing the relay's clock with ours, so a reservation
 * that was made before a clock was set would lapse unnoticed. It is renewed after this time instead, by the monotonic clock.
 */
const RENEW_MS = 100 * 60_000;

/** Holds a reservation at each wanted relay that has a direct link. */
export class Reservations {
  #wanted: readonly string[] = [];
  #told = "";
  #isAsking = false;
  readonly #refusedAt = new WeakMap<PeerConnection, number>();
  readonly #reservedAt = new WeakMap<PeerConnection, number>();

  constructor(readonly store: ReservationStore, readonly links: Links, readonly post: Post) {
    links.checked.subscribe(() => this.#check());
  }

  want(relays: readonly string[]): void {
    this.#wanted = relays;
    this.#check();
  }

  #check(): void {
    const linked = this.#wanted.flatMap((key) => this.links.best(key) ?? []).filter(({ isDirect }) =>
      isDirect
    );
    const held = linked.filter(({ connection }) => this.store.hasReservation(connection.remotePeer));
    const relays = held.map(({ key }) => key);
    if (this.#told !== relays.join()) this.post({ type: "reserved", relays });
    this.#told = relays.join();
    const nowMs = performance.now();
    const next = linked.find((peer) =>
      held.includes(peer)
        ? nowMs - this.#reservedAt.getOrInsert(peer, nowMs) > RENEW_MS
        : nowMs - (this.#refusedAt.get(peer) ?? -Infinity) > REST_MS
    );
    if (next && !this.#isAsking) this.#ask(next);
  }

  /** One at a time: of two at once, libp2p 3.5.2 never ends the second. */
  async #ask(relay: PeerConnection): Promise<void> {
    const { remotePeer } = relay.connection;
    this.#isAsking = true;
    // A member may turn relaying on again. `REST_MS` limits the requests instead.
    this.store.relayFilter = { has: () => false, add() {} };
    this.#reservedAt.delete(relay);
    // libp2p renews only a reservation that it believes to expire soon.
    const reservation = this.store.getReservation(remotePeer);
    if (reservation) reservation.expire = 0n;
    try {
      await within(RESERVE_MS, this.store.addRelay(remotePeer, "configured"));
    } catch (thrown) {
      // A member with `relay: false` lacks the protocol, which is no fault.
      const isFault = relay.connection.status === "open" &&
        (thrown as Error).name !== "UnsupportedProtocolError";
      if (isFault && !this.#refusedAt.has(relay)) {
        this.post({
          type: "report",
          message: `No reservation at a relay: ${reasonOf(thrown)}`,
          key: relay.key,
        });
      }
    }
    if (!this.store.hasReservation(remotePeer)) this.#refusedAt.set(relay, performance.now());
    this.#isAsking = false;
    this.#check();
  }
}
