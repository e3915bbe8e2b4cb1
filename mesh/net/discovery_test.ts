/** Members that find each other by multicast DNS alone. Nothing leaves the loopback. */
import assert from "node:assert/strict";
import { until } from "../../tests/slowness.ts";
import { testNet } from "./_nets.ts";

const mdns = { interface: "127.0.0.1", port: 45_353 };

Deno.test("mdns: members who know nothing but each other's keys are connected; other meshes are not heard", async () => {
  const options = { beatMs: 100, mdns };
  await using a = await testNet(options);
  await using stranger = await testNet({ ...options, mesh: "another" });
  await using b = await testNet(options);
  const keys = [a, b, stranger].map(({ net }) => net.key);
  for (const { net } of [a, b, stranger]) net.allow(keys);
  const wayTo = (key: string) => a.net.peers().find((peer) => peer.key === key)?.way;
  await until("they are connected", () => wayTo(b.net.key) === "direct");
  assert.equal(wayTo(stranger.net.key), "away");
  // A node that has only an invitation finds its inviter.
  await using joiner = await testNet(options);
  (await joiner.net.connect(a.net.key, "join")).close();
});
