import assert from "node:assert/strict";
import { Lease, type LeasingRouter } from "./lease.ts";
import { addressesBeside } from "./local_network.ts";
import type { Endpoint } from "./messages.ts";

const OWN = { host: "192.168.1.20", port: 5641 };
const OTHER = { host: "192.168.1.99", port: 5641 };

function fixture() {
  const world = { table: new Map<number, Endpoint>(), maps: 0, nowMs: 0, external: "192.0.2.1" };
  const isSame = (port: number, to: Endpoint) => JSON.stringify(world.table.get(port)) === JSON.stringify(to);
  const router: LeasingRouter = {
    host: "192.168.1.1",
    map(endpoint, port) {
      while (world.table.has(port) && !isSame(port, endpoint)) port++;
      world.table.set(port, endpoint);
      world.maps++;
      return Promise.resolve(port);
    },
    leadsTo: (port, endpoint) => Promise.resolve(isSame(port, endpoint)),
    unmap: (port) => Promise.resolve(void world.table.delete(port)),
    externalHost: () => Promise.resolve(world.external),
  };
  const lease = new Lease({
    find: (isWanted) => Promise.resolve(isWanted(router.host) ? router : undefined),
    addressesBeside: () => [OWN.host],
    nowMs: () => world.nowMs,
    renewMs: 1000,
  });
  return { world, lease };
}

Deno.test("Lease: maps once, renews when it is old, and follows the router's address and the node's port", async () => {
  const { world, lease } = fixture();
  const endpoints = [{ host: "172.17.0.1", port: 5641 }, OWN];
  assert.deepEqual(await lease.keep(endpoints), { router: "192.168.1.1", address: "tcp!192.0.2.1!5641" });
  world.external = "192.0.2.2";
  assert.deepEqual([(await lease.keep(endpoints)).address, world.maps], ["tcp!192.0.2.2!5641", 1]);
  world.nowMs = 1000;
  await lease.keep(endpoints);
  assert.equal(world.maps, 2);
  await lease.keep([{ ...OWN, port: 7000 }]);
  assert.deepEqual([...world.table.keys()], [7000]);
  assert.deepEqual([await lease.keep([]), world.table.size], [{}, 0]);
});

Deno.test("Lease: leaves another machine's mapping alone", async () => {
  const { world, lease } = fixture();
  await lease.keep([OWN]);
  world.table.set(5641, OTHER);
  assert.equal((await lease.keep([OWN])).address, "tcp!192.0.2.1!5642");
  world.table.set(5642, OTHER);
  await lease.keep([]);
  assert.deepEqual([...world.table.values()], [OTHER, OTHER]);
});

Deno.test("addressesBeside: only another machine in a subnet of this one", () => {
  const interfaces = ["127.0.0.1/8", "169.254.3.4/16", "192.168.1.20/24"].map((cidr) =>
    ({ family: "IPv4", address: cidr.split("/")[0], cidr }) as Deno.NetworkInterfaceInfo
  );
  assert.deepEqual(addressesBeside("192.168.1.1", interfaces), ["192.168.1.20"]);
  for (const host of ["192.168.2.1", "192.168.1.20", "127.0.0.2", "169.254.1.1", "router", "[::1]"]) {
    assert.deepEqual(addressesBeside(host, interfaces), [], host);
  }
});
