import assert from "node:assert/strict";
import { until } from "../../../tests/support/slowness.ts";
import type { Block } from "../dag/mod.ts";
import type { Topic } from "../../network/connections/mod.ts";
import type { Announcement } from "../protocol/mod.ts";
import { Topics } from "./topics.ts";

function block(number: number, payload = ""): Block {
  const signed = { endorsement: "", payloadHash: "h", signature: "" };
  return { key: "k", number, id: `b${number}`, author: "a", parents: [], payload, ...signed };
}

Deno.test("Topics: publishes the first block at once and later ones in bounded batches, which it can read", async () => {
  const subscribed = new Map<string, Topic>();
  const sent = [] as Uint8Array[];
  const heard = [] as Announcement[];
  const topics = new Topics({
    gossip: {
      subscribe: (name, topic) => (subscribed.set(name, topic), () => subscribed.delete(name)),
      publish: (_, bytes) => void sent.push(bytes),
    },
    admits: () => true,
    hear: (_, read) => (heard.push(read()), "accept"),
  });
  const publish = (block: Block) => topics.publish({ kind: "blocks", era: "e", blocks: [block] });
  topics.isJoined = true;
  for (let number = 1; number <= 20; number++) publish(block(number));
  for (const length of [70_000, 130 * 1024, 70_000]) publish(block(21, "x".repeat(length)));
  await until("all is published", () => sent.length === 4);
  for (const bytes of sent) subscribed.get("blocks")!.validate(bytes, "a");
  assert.deepEqual(heard.map((one) => one.kind === "blocks" && one.blocks.length), [1, 16, 4, 1]);
  assert.throws(
    () => subscribed.get("checkpoints")!.validate(sent[0], "a"),
    /topic checkpoints holds blocks/,
  );
  assert.throws(() => subscribed.get("blocks")!.validate(new Uint8Array(3), "a"), /malformed/);
  topics.isJoined = false;
  publish(block(22));
  assert.deepEqual([subscribed.size, sent.length], [0, 4]);
});
