import assert from "node:assert/strict";
import { entrancesBy, isOpen, readEntrances } from "./entrances.ts";
import { isPublic } from "./own_addresses.ts";

const key = (digit: string) => digit.repeat(64);
const link = (relays: boolean, ...addresses: string[]) => ({ relays, addresses });

Deno.test("entrances: publicly reachable relays, as an invitation names them", () => {
  const texts = entrancesBy([
    [key("a"), link(false, "tcp!203.0.113.1!5641")],
    [key("b"), link(true, "tcp!192.168.0.2!5641")],
    [key("c"), link(true, "tcp!10.0.0.2!5641", "tcp!203.0.113.7!5641")],
    [key("d"), link(true, "tcp!2001:db8::7!5641")],
  ]);
  assert.deepEqual(texts, [`tcp!203.0.113.7!5641!${key("c")}`, `tcp!2001:db8::7!5641!${key("d")}`]);
  const read = readEntrances([
    "tcp!192.168.0.2!5641",
    ...texts,
    `tcp!169.254.169.254!80!${key("e")}`,
    "!",
    "",
  ]);
  assert.deepEqual(read.map(({ key, address }) => [key[0], address.host]), [
    ["c", "203.0.113.7"],
    ["d", "2001:db8::7"],
  ]);
  assert.deepEqual(
    [isOpen(["tcp!10.0.0.2!1"]), isOpen(["tcp!10.0.0.2!1", "tcp!203.0.113.7!1"])],
    [false, true],
  );
});

Deno.test("isPublic: not the addresses of private networks, and no names", () => {
  const no = [
    "10.1.2.3",
    "172.16.0.1",
    "172.31.9.9",
    "192.168.1.1",
    "127.0.0.1",
    "100.64.0.1",
    "169.254.1.1",
  ];
  for (const host of [...no, "::1", "::", "fd00::1", "fe80::1", "host.example", ""]) {
    assert.equal(isPublic(host), false, host);
  }
  for (const host of ["8.8.8.8", "172.32.0.1", "100.128.0.1", "2001:db8::1"]) {
    assert.equal(isPublic(host), true, host);
  }
});
