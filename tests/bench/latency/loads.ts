/** The loads of the latency benchmark that no test has. main.ts runs them with `deno test`, as it does the others. */
import assert from "node:assert/strict";
import { O, Tree } from "../../../9p/mod.ts";
import { Node } from "../../../mesh/membership/testing/fixture.ts";
import { startProbe } from "../../scenarios/probe.ts";
import { TestNode } from "../../support/node.ts";
import { MIB, sleep } from "../../support/process.ts";
import { RawClient } from "../../support/raw_client.ts";
import { text } from "../../support/read_tree.ts";
import { recordLatency } from "../../support/record_latency.ts";
import { computingNode, test } from "../../translators/computing_node.ts";
import { put, wasmOfText } from "../../translators/modules.ts";

/** Counts down for a while, and ends well. */
const BURN = `(module (memory (export "memory") 1)
  (func (export "_start") (local $n i64)
    (local.set $n (i64.const 300000000))
    (loop $l (local.set $n (i64.sub (local.get $n) (i64.const 1))) (br_if $l (i64.ne (local.get $n) (i64.const 0))))))`;

Deno.test("40 clients read 8 MiB at once", async () => {
  await using node = await TestNode.start();
  await Deno.writeFile(node.data("large"), new Uint8Array(8 * MIB).fill(1));
  await Deno.writeFile(node.data("small"), new Uint8Array(4096));
  const clients = await Promise.all(
    Array.from({ length: 40 }, async () => {
      const client = await RawClient.dial(node.socket, 8 * MIB + 24);
      await client.open("data", "large");
      return client;
    }),
  );
  const probe = await startProbe({ address: node.socket, path: ["data", "small"] });
  await sleep(300);
  await probe.lap();
  // None of them takes its reply yet: what is measured is the node, not how fast this test reads.
  for (let round = 0; round < 5; round++) {
    const asked = { fid: clients[0].file, offset: 0, count: 8 * MIB };
    await Promise.all(clients.map((client) => client.send("Tread", asked)));
    await sleep(60);
    await Promise.all(clients.map((client) => client.receive()));
  }
  recordLatency("maximum beside 40 large reads", (await probe.lap()).maxMs);
  for (const client of clients) client.close();
  await probe.stop();
});

test("the pool of translators is saturated", async () => {
  await using node = await computingNode([], {
    prepare: (home) => put(home, "burn", wasmOfText(BURN), "limits: {time: 30s}"),
  });
  const { tree } = node;
  await tree.writeFile("/data/big", new Uint8Array(1_000_000));
  // Warms the node up.
  await p99OfReads(node.node.socket);
  let isOver = false;
  const load = Array.from({ length: 8 }, async (_, k) => {
    for (let j = 0; !isOver; j++) {
      // Another input each time, so that nothing is cached.
      await tree.writeFile(`/data/in${k}`, `${k} ${j}\n`);
      await text(tree, `/x/burn/data/in${k}`);
    }
  });
  await sleep(500);
  const busy = await p99OfReads(node.node.socket);
  isOver = true;
  await Promise.all(load);
  recordLatency("p99 beside a saturated pool", busy);
});

Deno.test("a mesh of 1,000 members changes", () => {
  const alpha = new Node("alpha").found();
  const secret = alpha.invite({ uses: 1024 });
  for (let i = 1; i < 1000; i++) alpha.admit(`n${i}`, secret);
  assert.equal(alpha.operations.membership.members.size, 1000);
  const started = performance.now();
  for (let i = 0; i < 10; i++) {
    alpha.write({ kind: "merge" });
    assert.equal(alpha.operations.membership.members.size, 1000);
  }
  recordLatency("a change among 1,000 members", (performance.now() - started) / 10);
});

async function p99OfReads(socket: string): Promise<number> {
  await using tree = await Tree.dial(socket);
  await using file = await tree.open("/data/big", O.RDONLY);
  const into = new Uint8Array(4096);
  const times: number[] = [];
  for (let i = 0; i < 2000; i++) {
    const begun = performance.now();
    await file.read((i * 4096) % 900_000, into);
    times.push(performance.now() - begun);
  }
  times.sort((a, b) => a - b);
  return times[Math.floor(times.length * 0.99)];
}
