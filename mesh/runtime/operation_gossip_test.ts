import assert from "node:assert/strict";
import { until } from "../../tests/support/slowness.ts";
import type { Topic } from "../network/connections/mod.ts";
import { twoMembers } from "./testing/members.ts";
import { OperationGossip } from "./operation_gossip.ts";
import type { StoredMembership } from "./stored_membership.ts";

function gossiping(kept: StoredMembership) {
  let topic: Topic;
  const published = [] as Uint8Array[];
  const errors = [] as string[];
  const node = {
    published,
    troubles: errors,
    misses: 0,
    validate: (bytes: Uint8Array) => topic.validate(bytes, "k"),
  };
  new OperationGossip({
    kept,
    gossip: {
      subscribe: (_, given) => (topic = given, () => {}),
      publish: (_, bytes) => void published.push(bytes),
    },
    onMissed: () => node.misses++,
    onError: (_, reason) => void errors.push(reason),
  });
  return node;
}

const share = (name: string) => ({ kind: "share", volume: name, name, isReadOnly: false }) as const;

Deno.test("OperationGossip: forwards only valid and recent operations", async () => {
  const [alpha, beta] = twoMembers();
  const writer = gossiping(alpha);
  const reader = gossiping(beta);
  for (const name of ["a", "b", "c"]) alpha.write(share(name));
  const [first, second, third] = writer.published;

  // On a busy machine the budget may be spent, and then a message is ignored.
  const gets = (bytes: Uint8Array, verdict: string) =>
    until(verdict, () => reader.validate(bytes) === verdict);
  const forged = first.with(0, first[0] ^ 1);
  await gets(forged, "reject");
  await gets(new Uint8Array(70), "reject");
  assert.match(reader.troubles[0], /not signed by its author/);

  assert.equal(reader.validate(second), "ignore", "its parent is missing");
  assert.ok(reader.misses > 0);
  await gets(first, "accept");
  assert.ok(beta.membership.volumes.size > 0);
  assert.notEqual(reader.validate(forged), "accept", "a known content does not excuse the signature");

  for (const message of alpha.tell()) beta.receive(message);
  assert.equal(reader.validate(third), "accept", "it came by a stream first");
  assert.equal(reader.validate([...alpha.operations][0].bytes), "ignore", "a replay");
  assert.deepEqual(reader.published, []);
  await beta.close();
});
