import assert from "node:assert/strict";
import { metricsText } from "./metrics.ts";

Deno.test("metricsText: names with quotes and newlines stay within their labels", () => {
  const key = "0".repeat(64);
  const text = metricsText({
    mesh: 'a"} 1\nfake 2',
    id: key,
    node: "back\\slash",
    key,
    role: "admin",
    state: "running",
    addresses: [],
    entrances: [],
    members: [
      { name: "alpha", key, role: "admin", way: "self" },
      { name: "beta", key, role: "member", way: "direct", latencyMs: 1.5 },
      { name: "gamma", key, role: "member", way: "away" },
    ],
    volumes: [],
  });
  assert.deepEqual(text.split("\n").filter((line) => !line.startsWith("#")), [
    'lux9_mesh_info{mesh="a\\"} 1\\nfake 2",node="back\\\\slash"} 1',
    'lux9_mesh_peer_connected{peer="beta"} 1',
    'lux9_mesh_peer_connected{peer="gamma"} 0',
    'lux9_mesh_peer_latency_seconds{peer="beta"} 0.0015',
    "",
  ]);
});
