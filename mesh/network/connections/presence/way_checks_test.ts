import assert from "node:assert/strict";
import { NineError } from "../../../../os/mod.ts";
import { Contact } from "./contact.ts";
import { WayChecks } from "./way_checks.ts";

Deno.test("WayChecks: tries a direct route to a member that once came through a relay", async () => {
  for (const isReachable of [true, false]) {
    const contact = new Contact("b", {
      beatMs: 1000,
      isSecond: true,
      onChange() {},
      dial: () => Promise.resolve(),
      probe: () => Promise.resolve(),
    });
    contact.linked({ key: "b", address: "relayed", relay: "c", isDialler: false, speaks: "node" });
    contact.place({ isReached: true, isWanted: false });
    let probes = 0;
    const checks = new WayChecks(new Map([["b", contact]]), () => {
      probes++;
      if (!isReachable) return Promise.reject(new NineError("EHOSTUNREACH", "No"));
      return Promise.resolve(contact.reached({ way: "direct" }));
    });
    await checks.run();
    await checks.run();
    assert.deepEqual([contact.peer.way, probes], [isReachable ? "direct" : "relayed", 1]);
    contact.close();
  }
});
