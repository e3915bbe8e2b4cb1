import assert from "node:assert/strict";
import { Subscribers } from "../../../../os/mod.ts";
import type { Links } from "./links.ts";
import { Reservations } from "./reservations.ts";

Deno.test("a reservation that seems to last for decades is renewed before the relay drops it", async () => {
  const { now } = performance;
  let minutes = 0;
  performance.now = () => minutes * 60_000;
  try {
    const reservation = { expire: 2n ** 32n };
    const renewedAt: number[] = [];
    const relay = { key: "relay", isDirect: true, connection: {} };
    const reservations = new Reservations(
      {
        hasReservation: () => true,
        getReservation: () => reservation,
        addRelay() {
          // libp2p returns early for a reservation that does not expire soon.
          if (reservation.expire < Date.now() / 1000) renewedAt.push(minutes);
          reservation.expire = 2n ** 32n;
          return Promise.resolve();
        },
        relayFilter: new Set(),
      },
      { checked: new Subscribers(), best: () => relay } as unknown as Links,
      () => {},
    );
    for (; minutes < 240; minutes += 10) {
      reservations.want(["relay"]);
      await new Promise((resolve) => setTimeout(resolve));
    }
    assert.deepEqual(renewedAt, [110, 220]);
  } finally {
    performance.now = now;
  }
});
