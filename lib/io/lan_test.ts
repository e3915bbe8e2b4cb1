import assert from "node:assert/strict";
import { lanOf } from "./lan.ts";

Deno.test("lanOf includes attached subnets, and no tunnel or routed network", () => {
  const includes = lanOf([
    ...["192.168.1.7/24", "2001:db8:1::7/64", "fe80::7/64"].map((cidr) => ({
      cidr,
      mac: "02:00:00:00:00:07",
    })),
    ...["10.8.0.2/24", "200::7/7"].map((cidr) => ({ cidr, mac: "00:00:00:00:00:00" })),
  ]);
  const near = ["192.168.1.200", "::ffff:192.168.1.9", "2001:db8:1::9", "fe80::9%eth0", "127.0.0.1"];
  const far = ["192.168.2.1", "10.8.0.1", "201::9", "2001:db8:2::9", "203.0.113.1", "nas.example"];
  assert.deepEqual([...near, ...far].filter(includes), near);
});
