import assert from "node:assert/strict";
import { NineError } from "../../../9p/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import type { Listener } from "../tls/mod.ts";
import { testNet } from "./testing/nets.ts";
import { Listeners } from "./listeners.ts";
import { addressesOf, isPublic, isYggdrasil } from "./own_addresses.ts";

Deno.test("Listeners: both families by default, however the kernel treats IPv6", () => {
  const opened = (refuse: (host: string, port: number) => "EBUSY" | "EINVAL" | false) => {
    const places: string[] = [];
    new Listeners({
      listen: undefined,
      port: 5641,
      report: assert.fail,
      open(host, wanted) {
        const errno = refuse(host, wanted);
        const port = wanted || 40_000;
        if (errno) throw new NineError(errno, "Refused");
        places.push(`${host} ${port}`);
        return { host, port } as Listener;
      },
    }).open();
    return places;
  };
  assert.deepEqual(opened((host) => host === "0.0.0.0" && "EBUSY"), [":: 5641"]);
  assert.deepEqual(opened(() => false), [":: 5641", "0.0.0.0 5641"]);
  assert.deepEqual(opened((host) => host === "::" && "EINVAL"), ["0.0.0.0 5641"]);
  assert.deepEqual(opened((_, port) => port === 5641 && "EBUSY"), [":: 40000", "0.0.0.0 40000"]);
});

Deno.test("a port that is taken is reported once, and listened at when it is free", async () => {
  const other = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const address = `tcp!127.0.0.1!${other.addr.port}`;
  await using a = testNet({ beatMs: 20, listen: [address] });
  const failure = `Cannot listen for members at ${address}: another program uses that port`;
  assert.deepEqual([a.net.listenFailure, a.net.addresses()], [failure, []]);
  other.close();
  await until("it listens", () => a.net.listenFailure === undefined);
  assert.deepEqual([a.reports, a.net.addresses()], [[failure], [address]]);
});

Deno.test("addressesOf keeps IPv6 among the first four, and an overlay's address is not public", () => {
  const hosts = ["::1", "fe80::1", "2001:db8::1", "10.0.0.1", "10.0.1.1", "10.0.2.1", "10.0.3.1"];
  const interfaces = hosts.map((address) => ({ address }) as Deno.NetworkInterfaceInfo);
  assert.deepEqual(
    addressesOf("::", 1, interfaces).slice(0, 4),
    ["tcp!10.0.0.1!1", "tcp!10.0.1.1!1", "tcp!2001:db8::1!1", "tcp!10.0.2.1!1"],
  );
  assert.deepEqual(["2001:db8::1", "200:1234::1", "fd00::1"].map(isPublic), [true, false, false]);
});

Deno.test("addressesOf keeps an address of Yggdrasil among the first four", () => {
  const hosts = ["2001:db8::1", "2001:db8::2", "10.0.0.1", "10.0.1.1", "10.0.2.1", "21e:e795::1"];
  const interfaces = hosts.map((address) => ({ address }) as Deno.NetworkInterfaceInfo);
  assert.equal(addressesOf("::", 1, interfaces)[3], "tcp!21e:e795::1!1");
  const others = ["200::1", "3ff::1", "0200::1", "1ff::1", "400::1", "2001:db8::1", "200.0.0.1"];
  assert.deepEqual(others.filter(isYggdrasil), ["200::1", "3ff::1", "0200::1"]);
});
