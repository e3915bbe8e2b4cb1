import assert from "node:assert/strict";
import { until } from "../../../tests/support/slowness.ts";
import {
  type Key,
  type Member,
  type Membership,
  newSecretKey,
  type Role,
  signerOf,
} from "../../membership/mod.ts";
import type { Topic } from "../../network/connections/mod.ts";
import { HeadsGossip } from "./heads_gossip.ts";

const headsOf = (records: number) => ({ share: "5a".repeat(32), has: `${records}-${"c3".repeat(16)}` });

/** Members whose messages the test carries. The first writes, and the second holds the volume. */
function meshOf(roles: readonly Role[]) {
  const secrets = roles.map(() => newSecretKey());
  const members = secrets.map((secret, i) => ({ key: signerOf(secret).key, role: roles[i] }) as Member);
  const membership = { id: "mesh", members: new Map<Key, Member>(members.map((one) => [one.key, one])) };
  const published: Uint8Array[] = [];
  const nodes = secrets.map((secret, i) => {
    const node = { key: members[i].key, heard: [] as string[], topic: undefined as unknown as Topic };
    const gossip = new HeadsGossip({
      mesh: {
        kept: { secret, key: node.key, members, membership: membership as unknown as Membership },
        gossip: {
          subscribe: (_, topic) => (node.topic = topic, () => {}),
          publish: (_, bytes) => void published.push(bytes),
        },
      },
      recipientsOf: () => [members[1].key],
      onHeads: (_, { has }) => node.heard.push(has),
      onError: assert.fail,
    });
    return Object.assign(node, { gossip });
  });
  return {
    nodes,
    published,
    membership,
    [Symbol.dispose]: () => nodes.forEach(({ gossip }) => gossip[Symbol.dispose]()),
  };
}

Deno.test("HeadsGossip: all forward a writer's heads, only holders read them, and a burst makes two messages", async () => {
  using mesh = meshOf(["admin", "reader", "member"]);
  const { nodes: [writer, holder, other], published } = mesh;
  for (const records of [1, 2, 3]) writer.gossip.publish(headsOf(records));
  await until("the first and the last are published", () => published.length === 2);
  for (const message of published) {
    for (const { topic } of [other, holder]) assert.equal(topic.validate(message, writer.key), "accept");
  }
  await until("the holder has read both", () => holder.heard.length === 2);
  assert.deepEqual([holder.heard, other.heard], [[headsOf(1).has, headsOf(3).has], []]);
});

Deno.test("HeadsGossip: forged messages are rejected, and those of relays and strangers are not forwarded", async () => {
  using mesh = meshOf(["admin", "member", "relay"]);
  const { nodes: [writer, holder, relay], published, membership } = mesh;
  for (const { gossip } of [writer, relay]) gossip.publish(headsOf(1));
  await until("both are published", () => published.length === 2);
  const [good, ofRelay] = [writer, relay].map(({ key }) =>
    published.find((one) => one.toHex().includes(key))!
  );
  const verdict = (message: Uint8Array) => holder.topic.validate(message, writer.key);
  assert.deepEqual([new Uint8Array(), good.with(60, good[60] ^ 1)].map(verdict), ["reject", "reject"]);
  assert.deepEqual([ofRelay, good.with(0, 2)].map(verdict), ["ignore", "ignore"]);
  assert.deepEqual([writer, relay].map(({ key }) => holder.topic.admits!(key)), [true, false]);
  membership.members.delete(writer.key);
  assert.equal(verdict(good), "ignore");
});
