import assert from "node:assert/strict";
import { plainAddress } from "./address.ts";
import { covers, type Range, Rights } from "./rights.ts";

Deno.test("covers leaves loopback and link-local out of wide ranges, in every spelling", () => {
  const has = (host: string, bits: number | undefined, address: string) =>
    covers({ host, bits }, plainAddress(address), "net");
  assert.ok(
    has("10.1.0.0", 16, "10.1.255.7") && has("10.1.0.0", 16, "::ffff:a01:7") &&
      has("*", undefined, "2001:db8::1"),
  );
  assert.ok(
    !has("10.1.0.0", 16, "10.2.0.1") && !has("::", 0, "10.2.0.1") && !has("fd00::", 64, "fd00:0:0:1::"),
  );
  assert.ok(
    has("127.0.0.0", 8, "127.9.9.9") && has("::1", 128, "0::0:1") && has("169.254.7.0", 24, "169.254.7.7"),
  );
  for (const address of ["127.0.0.1", "::ffff:7f00:1", "::1", "0.0.0.0", "::", "169.254.7.7", "fe80::7"]) {
    assert.ok(
      !has("*", undefined, address) && !has("0.0.0.0", 0, address) && !has("::", 0, address),
      address,
    );
  }
});

Deno.test("Rights.permits judges the resolved address", async () => {
  const permits = async (range: Partial<Range>, host: string, port = 80) =>
    (await new Rights("node:alpha", () => [{ host: "*", portMin: 80, portMax: 81, ...range }])
      .permits("net", { host, port })).map(({ host }) => host);
  const loopback = { host: "127.0.0.1", bits: 32 };
  assert.deepEqual(await permits(loopback, "localhost"), ["127.0.0.1"]);
  assert.deepEqual(await permits({ host: "localhost" }, "127.0.0.1"), ["127.0.0.1"]);
  await assert.rejects(
    permits({}, "localhost"),
    /resolves to no allowed address: lux9 mesh allow alpha --net/,
  );
  await assert.rejects(permits({ host: "localhost" }, "127.0.0.2"), /may not connect to 127.0.0.2:80/);
  await assert.rejects(permits(loopback, "127.0.0.1", 82), /may not connect/);
});
