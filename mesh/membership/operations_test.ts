import assert from "node:assert/strict";
import { amount } from "../../tests/support/form.ts";
import { meet, Node, PAPER, textOf } from "./testing/fixture.ts";

Deno.test("Operations: three nodes join by invitations and converge", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta", "admin");
  const gamma = beta.join("gamma");
  meet(alpha, gamma);
  assert.equal(alpha.members, "alpha:admin beta:admin gamma:member");
  assert.equal(textOf(alpha.operations), textOf(gamma.operations));
  assert.equal(meet(beta, gamma), 1);
});

Deno.test("Operations: concurrent operations reach both sides after a few messages", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta", "admin");
  for (let i = 0; i < 20; i++) {
    alpha.join(`a${i}`);
    beta.join(`b${i}`);
  }
  const count = meet(alpha, beta);
  assert.ok(count <= 10, `${count} messages`);
  assert.equal(alpha.operations.membership.members.size, 42);
  assert.equal(textOf(alpha.operations), textOf(beta.operations));
});

Deno.test("Operations: an operation that arrives before its parents starts a comparison, and is then added", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  alpha.join("gamma");
  const written = alpha.write({ kind: "merge" });
  const [hint] = alpha.operations.tell(written);
  const { replies: [question], added } = beta.operations.receive(hint);
  assert.deepEqual(added, []);
  const { replies } = alpha.operations.receive(question);
  const later = replies.flatMap((reply) => beta.operations.receive(reply).added);
  assert.equal(later.at(-1)?.id, written[0].id);
  assert.equal(textOf(alpha.operations), textOf(beta.operations));
});

Deno.test("Operations: a removal beats the removed member's concurrent operations", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta", "admin");
  const gamma = beta.join("gamma");
  meet(alpha, beta);
  alpha.remove(beta);
  beta.join("delta");
  meet(alpha, beta);
  assert.equal(alpha.members, "alpha:admin gamma:member");
  assert.equal(textOf(alpha.operations), textOf(beta.operations));
  assert.throws(() => beta.join("epsilon"), { code: "EACCES" });
  meet(alpha, gamma);
  assert.equal(gamma.members, "alpha:admin gamma:member");
});

Deno.test("Operations: of two admins that remove each other the more senior one stays", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta", "admin");
  alpha.remove(beta);
  beta.remove(alpha);
  assert.equal(beta.members, "beta:admin");
  meet(alpha, beta);
  assert.equal(alpha.members, "alpha:admin");
  assert.equal(beta.members, "alpha:admin");
});

Deno.test("Operations: a stolen founder cannot win against the recovery key", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  const last = alpha.operations.heads[0];
  // The thief removes everybody and admits a node, and beta hears of it.
  alpha.remove(beta);
  const thief = alpha.join("thief", "admin");
  meet(alpha, beta);
  assert.equal(beta.members, "alpha:admin thief:admin");
  beta.write({ kind: "remove", member: alpha.key, last, counts: [] }, PAPER);
  assert.equal(beta.members, "beta:member");
  beta.write({ kind: "role", member: beta.key, role: "admin" }, PAPER);
  assert.equal(beta.members, "beta:admin");
  // Nothing that the thief adds counts, before or after it hears of that.
  thief.remove(beta);
  alpha.write({ kind: "role", member: thief.key, role: "admin" });
  meet(alpha, thief);
  meet(beta, thief);
  assert.equal(beta.members, "beta:admin");
  assert.equal(thief.members, "beta:admin");
});

Deno.test("Operations: one invitation admits many members", () => {
  const alpha = new Node("alpha").found();
  const secret = alpha.invite({ uses: 1024 });
  const count = amount(200, 1000);
  for (let i = 0; i < count; i++) alpha.admit(`n${i}`, secret);
  assert.equal(alpha.operations.membership.members.size, count + 1);
});
