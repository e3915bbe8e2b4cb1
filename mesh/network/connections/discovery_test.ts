/** Members that find each other by multicast DNS alone. Nothing leaves the loopback. */
import assert from "node:assert/strict";
import { until } from "../../../tests/support/slowness.ts";
import { testNet } from "./testing/nets.ts";

const mdns = { interface: "127.0.0.1", port: 45_353 };

Deno.test("mdns: members who know nothing but each other's keys are connected", async () => {
  const options = { mdns };
  await using a = await testNet(options);
  await using b = await testNet(options);
  for (const { net } of [a, b]) net.allow([a.net.key, b.net.key]);
  await until("they are connected", () => a.net.peers()[0].way === "direct", 15_000);
  // A node that has only an invitation finds its inviter.
  await using joiner = await testNet(options);
  (await joiner.net.connect(a.net.key, "join")).close();
  await until("the stream has come", () => a.streams.length > 0);
  assert.equal(a.streams[0].key, joiner.net.key);
});
