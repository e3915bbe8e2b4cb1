import assert from "node:assert/strict";
import { circuitRelayServer } from "@libp2p/circuit-relay-v2";
import { pause } from "../../../../lib/async/pause.ts";
import { GrantedReservations, type RelayStore } from "./granted_reservations.ts";
import { peerOf } from "./peer_ids.ts";

Deno.test("a granted reservation outlasts the timers of its renewals, and goes with its member", async () => {
  const components = { logger: { forComponent: () => () => {} } };
  const relay = circuitRelayServer({ reservations: { reservationTtl: 1 } })(components as never);
  const store = (relay as unknown as { reservationStore: RelayStore }).reservationStore;
  const granted = new GrantedReservations(store);
  const peer = peerOf("11".repeat(32));
  for (let i = 0; i < 3; i++) store.reserve(peer);
  // Outlasts the time to live, which must not end the reservation.
  await pause(20);
  granted.dropWhere(() => false);
  assert.ok(store.reservations.get(peer));
  granted.dropWhere(() => true);
  assert.equal(store.reservations.get(peer), undefined);
});
