import assert from "node:assert/strict";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import { joinedAt, twoMembers } from "./testing/members.ts";
import { askWhyRefused } from "./refusal.ts";
import { serveJoin } from "./join.ts";
import type { StoredMembership } from "./stored_membership.ts";

/** The first member asks the second why it is refused. */
async function ask(asks: StoredMembership, answers: StoredMembership): Promise<void> {
  const [here, there] = duplexPair();
  const answered = serveJoin({ key: asks.key, kind: "join", duplex: there }, answers);
  await askWhyRefused(here, asks);
  await answered;
}

const removed = ({ membership }: StoredMembership) =>
  [...membership.members.values()].filter(({ removed }) => removed).map(({ name }) => name);

Deno.test("askWhyRefused: a member that was removed while away learns of that, and of nothing later", async () => {
  const [alpha, beta] = twoMembers();
  alpha.write({ kind: "remove", member: beta.key, counts: [] });
  alpha.write({ kind: "share", volume: "v", name: "plans", isReadOnly: false });
  await ask(beta, alpha);
  assert.deepEqual([removed(alpha), removed(beta)], [["beta"], ["beta"]]);
  assert.equal(beta.membership.volumes.size, 0);
});

Deno.test("askWhyRefused: of two admins that removed each other concurrently, the senior one is a member again", async () => {
  const [alpha, beta] = twoMembers("admin");
  beta.write({ kind: "remove", member: alpha.key, counts: [] });
  alpha.write({ kind: "remove", member: beta.key, counts: [] });
  await ask(alpha, beta);
  assert.deepEqual([removed(alpha), removed(beta)], [["beta"], ["beta"]]);
});

Deno.test("askWhyRefused: a removed member passes its removal on to a member that had not heard of it", async () => {
  const [alpha, beta] = twoMembers("admin");
  beta.write({ kind: "remove", member: alpha.key, counts: [] });
  await ask(alpha, beta);
  assert.deepEqual([removed(alpha), removed(beta)], [["alpha"], ["alpha"]]);
  const [gamma, delta] = twoMembers();
  delta.write({ kind: "leave", counts: [] });
  await ask(gamma, delta);
  assert.deepEqual(removed(gamma), ["beta"]);
});

Deno.test("askWhyRefused: a node that joined while a member was away proves that without its inviter", async () => {
  const [alpha, beta] = twoMembers();
  await ask(joinedAt(alpha, "gamma"), beta);
  assert.deepEqual(beta.members.map(({ name }) => name), ["alpha", "beta", "gamma"]);
});

Deno.test("askWhyRefused: a node admitted by a removed admin learns that it is out, and of nothing later", async () => {
  const [alpha, beta] = twoMembers("admin");
  alpha.write({ kind: "remove", member: beta.key, counts: [] });
  alpha.write({ kind: "share", volume: "v", name: "plans", isReadOnly: false });
  const delta = joinedAt(joinedAt(beta, "gamma", "admin"), "delta");
  await ask(delta, alpha);
  assert.deepEqual([delta.self?.name, delta.self?.removed?.by], ["delta", alpha.key]);
  assert.deepEqual([alpha.members.length, delta.membership.volumes.size], [1, 0]);
});

Deno.test("askWhyRefused: a member of another mesh changes nothing and is told nothing", async () => {
  const [alpha] = twoMembers();
  const [stranger] = twoMembers();
  await ask(stranger, alpha);
  assert.deepEqual([alpha.members.length, alpha.operations.tellWhy(stranger.key)], [2, []]);
});
