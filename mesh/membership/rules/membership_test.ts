import assert from "node:assert/strict";
import { meet, Node, PAPER, secretOf, signerNamed } from "../testing/fixture.ts";
import { signOperation } from "../encoding.ts";
import { accessTo } from "./shared_volumes.ts";
import { signerOf, volumeKeyStatement } from "../key.ts";

Deno.test("Membership: two nodes that join concurrently by one invitation are both admitted, and both listed", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  const secret = alpha.invite();
  meet(alpha, beta);
  alpha.admit("gamma", secret);
  beta.admit("delta", secret);
  meet(alpha, beta);
  assert.equal(alpha.members, beta.members);
  const [{ joined, uses }] = [...alpha.operations.membership.invitations.values()].slice(1);
  assert.deepEqual([...joined].sort(), [signerNamed("gamma").key, signerNamed("delta").key].sort());
  assert.equal(uses, 1);
  // No further node can join by it.
  assert.throws(() => beta.admit("epsilon", secret), { message: /has been used/ });
});

Deno.test("Membership: a name belongs to its first key until an admin gives it to another one", () => {
  const alpha = new Node("alpha").found();
  const first = alpha.join("beta");
  alpha.admit("beta", alpha.invite(), signerNamed("another beta"));
  const nameOf = (key: string) => alpha.operations.membership.members.get(key)?.name;
  assert.deepEqual([nameOf(first.key), nameOf(signerNamed("another beta").key)], ["beta", "beta-2"]);
  alpha.remove(first);
  alpha.admit("beta", alpha.invite(), signerNamed("third beta"));
  assert.equal(nameOf(signerNamed("third beta").key), "beta-3");
  alpha.admit("x", alpha.invite({ replaces: "beta" }), signerNamed("new machine"));
  assert.equal(nameOf(signerNamed("new machine").key), "beta");
  assert.notEqual(nameOf(first.key), "beta");
  assert.throws(
    () => alpha.write({ kind: "rename", member: first.key, name: "alpha" }, signerNamed("another beta")),
    { code: "EACCES" },
  );
});

Deno.test("Membership: roles, and what they may do", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta", "member");
  const gamma = alpha.join("gamma", "reader");
  assert.throws(() => beta.invite(), {
    message: /needs the role admin, and this node is a member: do it on alpha/,
  });
  assert.throws(() => gamma.write({ kind: "share", volume: "v", name: "n", isReadOnly: false }), {
    code: "EACCES",
  });
  alpha.write({ kind: "role", member: beta.key, role: "admin" });
  meet(alpha, beta);
  beta.join("delta");
  meet(alpha, beta);
  // Concurrently, alpha takes the role back.
  alpha.write({ kind: "role", member: beta.key, role: "member" });
  beta.join("epsilon");
  meet(alpha, beta);
  assert.equal(alpha.members, beta.members);
  assert.equal(alpha.members, "alpha:admin beta:member gamma:reader delta:member");
  assert.match([...alpha.operations.membership.refused.values()].join(), /was made member at the same time/);
});

Deno.test("Membership: a removed member may be admitted again", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  alpha.remove(beta);
  assert.equal(alpha.members, "alpha:admin");
  assert.equal(alpha.operations.membership.members.get(beta.key)?.removed?.by, alpha.key);
  alpha.admit("beta", alpha.invite({ role: "admin" }));
  assert.equal(alpha.members, "alpha:admin beta:admin");
  meet(alpha, beta);
  beta.write({ kind: "leave", counts: [{ author: "-----------", number: 7 }] });
  meet(alpha, beta);
  assert.deepEqual(
    alpha.operations.membership.members.get(beta.key)?.removed?.counts,
    new Map([["-----------", 7]]),
  );
});

Deno.test("Membership: a removed member's records that others had accepted count too", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  const gamma = alpha.join("gamma");
  const a = "aaaaaaaaaaa";
  const b = "bbbbbbbbbbb";
  alpha.write({
    kind: "remove",
    member: beta.key,
    counts: [{ author: a, number: 5 }, { author: b, number: 9 }],
  });
  meet(alpha, gamma);
  gamma.write({
    kind: "taken",
    member: beta.key,
    counts: [{ author: a, number: 8 }, { author: b, number: 2 }],
  });
  meet(alpha, gamma);
  assert.deepEqual(
    alpha.operations.membership.members.get(beta.key)?.removed?.counts,
    new Map([[a, 8], [b, 9]]),
  );
});

Deno.test("Membership: a leaving member cannot lower the count of another member's records", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  const liar = alpha.join("liar");
  const author = "aaaaaaaaaaa";
  liar.write({ kind: "leave", counts: [{ author, number: 2 }] });
  alpha.write({ kind: "remove", member: beta.key, counts: [{ author, number: 3 }] });
  meet(alpha, liar);
  assert.equal(alpha.operations.membership.counts.get(author), 3);
});

Deno.test("Membership: a removed member also receives the operations that make its removal count", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta", "admin");
  const liar = alpha.join("liar", "admin");
  const twin = new Node("liar", liar.operations);
  liar.remove(alpha);
  meet(beta, liar);
  beta.remove(liar);
  // Without beta's removal, this one is decided first and undoes that of alpha.
  twin.time -= 100;
  twin.remove(liar);
  for (const other of [liar, twin]) meet(alpha, other);
  meet(beta, twin);
  assert.deepEqual([alpha.members, beta.members], ["alpha:admin beta:admin", "beta:admin"]);
  for (const message of beta.operations.tellWhy(alpha.key)) alpha.operations.receive(message);
  assert.equal(alpha.members, "beta:admin");
});

Deno.test("Membership: a reader that leaves makes no record count", () => {
  const alpha = new Node("alpha").found();
  const reader = alpha.join("reader", "reader");
  const member = alpha.join("member");
  reader.write({ kind: "leave", counts: [{ author: "aaaaaaaaaaa", number: 9 }] });
  member.write({ kind: "leave", counts: [{ author: "bbbbbbbbbbb", number: 4 }] });
  for (const leaver of [reader, member]) meet(alpha, leaver);
  assert.deepEqual(alpha.operations.membership.counts, new Map([["bbbbbbbbbbb", 4]]));
});

Deno.test("Membership: a volume key belongs to the member that proves it, else to the first that claims it", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  const copy = signerOf(new Uint8Array(32).fill(7));
  const { id } = alpha.operations.membership;
  const ownerOf = (node: Node) => node.operations.membership.volumeKeys.get(copy.key);
  alpha.write({ kind: "volume-keys", keys: [{ key: copy.key }] });
  meet(alpha, beta);
  const proof = copy.sign(volumeKeyStatement(id, beta.key));
  assert.throws(() => alpha.write({ kind: "volume-keys", keys: [{ key: copy.key, proof }] }), {
    code: "EPROTO",
  });
  assert.equal(ownerOf(alpha), alpha.key);
  beta.write({ kind: "volume-keys", keys: [{ key: copy.key, proof }] });
  meet(alpha, beta);
  assert.equal(ownerOf(alpha), beta.key);
  alpha.remove(beta);
  assert.equal(ownerOf(alpha), beta.key);
});

Deno.test("Membership: a reader may claim its own volume key, and no other", () => {
  const reader = new Node("alpha").found().join("reader", "reader");
  const copy = signerOf(new Uint8Array(32).fill(7));
  const proof = copy.sign(volumeKeyStatement(reader.operations.membership.id, reader.key));
  assert.throws(() => reader.write({ kind: "volume-keys", keys: [{ key: copy.key }] }), { code: "EACCES" });
  reader.write({ kind: "volume-keys", keys: [{ key: copy.key, proof }] });
  assert.equal(reader.operations.membership.volumeKeys.get(copy.key), reader.key);
});

Deno.test("Membership: who may have a shared volume", () => {
  const alpha = new Node("alpha").found();
  const beta = alpha.join("beta");
  const gamma = alpha.join("gamma", "reader");
  const relay = alpha.join("relay", "relay");
  meet(alpha, beta);
  const [{ id }] = beta.write({ kind: "share", volume: "v", name: "notes", isReadOnly: false });
  // Sharing the same volume id again makes another shared volume.
  const [other] = alpha.write({ kind: "share", volume: "v", name: "notes", isReadOnly: false });
  meet(alpha, beta);
  const access = (id: string) => {
    const { volumes, members } = alpha.operations.membership;
    const volume = volumes.get(id);
    return volume && [alpha, beta, gamma, relay].map(({ key }) => accessTo(volume, members.get(key)!));
  };
  assert.deepEqual(access(id), ["write", "write", "read", undefined]);
  assert.notEqual(
    alpha.operations.membership.volumes.get(other.id)?.name,
    alpha.operations.membership.volumes.get(id)?.name,
  );
  beta.write({ kind: "share", changes: id, volume: "v", name: "notes", with: [gamma.key], isReadOnly: true });
  meet(alpha, beta);
  assert.deepEqual(access(id), [undefined, "write", "read", undefined]);
  meet(alpha, gamma);
  gamma.write({ kind: "copy", share: id, isHeld: true });
  meet(alpha, gamma);
  assert.deepEqual(alpha.operations.membership.volumes.get(id)?.holders, new Set([beta.key, gamma.key]));
  assert.throws(() => gamma.write({ kind: "unshare", share: id }), { code: "EACCES" });
  alpha.write({ kind: "unshare", share: id });
  assert.equal(access(id), undefined);
});

Deno.test("Membership: a node that replaces a removed one takes its place in shared volumes", () => {
  const alpha = new Node("alpha").found();
  const server = alpha.join("server");
  const laptop = alpha.join("laptop");
  meet(alpha, server);
  const [{ id }] = server.write({
    kind: "share",
    volume: "v",
    name: "v",
    with: [laptop.key],
    isReadOnly: true,
  });
  meet(alpha, server);
  const joins = (name: string, machine: string, replaces?: string) => {
    alpha.admit(name, alpha.invite({ replaces }), signerNamed(machine));
    return new Node(machine, alpha.operations);
  };
  const access = ({ key }: Node) => {
    const { volumes, members } = alpha.operations.membership;
    return accessTo(volumes.get(id)!, members.get(key)!);
  };
  alpha.remove(server);
  assert.equal(access(joins("server", "namesake")), undefined, "a wish for the name is not enough");
  const second = joins("server", "second", "server");
  assert.equal(access(second), "write");
  alpha.remove(second);
  assert.deepEqual([joins("x", "third", "server"), second, server].map(access), [
    "write",
    undefined,
    undefined,
  ]);
  alpha.remove(laptop);
  const newLaptop = joins("laptop", "new laptop", "laptop");
  assert.equal(access(newLaptop), "read");
  assert.throws(() => joins("laptop", "one more", "laptop"), /another node has taken that place/);
  assert.deepEqual(alpha.operations.membership.volumes.get(id)!.holders, new Set());
});

Deno.test("Operations: more than 64 heads are joined by merge operations", () => {
  const alpha = new Node("alpha").found();
  const secret = alpha.invite({ uses: 70 });
  for (let i = 0; i < 70; i++) alpha.admit(`n${i}`, secret);
  const [last] = alpha.operations.heads;
  for (const { id, body } of [...alpha.operations]) {
    if (body.kind !== "admit") continue;
    const said = { number: 1, time: 1, authority: id, seen: [last], body: { kind: "merge" } } as const;
    alpha.operations.add(signOperation(said, signerNamed(body.name)).bytes);
  }
  assert.equal(alpha.operations.heads.length, 70);
  const written = alpha.write({ kind: "rename", member: alpha.key, name: "first" });
  assert.equal(written.length, 2);
  assert.equal(alpha.operations.heads.length, 1);
});

Deno.test("Operations: the recovery key is no member", () => {
  const alpha = new Node("alpha").found();
  assert.throws(() => alpha.write({ kind: "leave", counts: [] }, PAPER), { code: "EPROTO" });
  assert.throws(() => alpha.write({ kind: "merge" }, signerNamed("stranger")), {
    message: /ask an admin for an invitation/,
  });
  assert.throws(() => alpha.found(), { code: "EEXIST" });
  assert.equal(secretOf("a").length, 16);
});

Deno.test("Membership: a fork ends when its key signs an operation that has seen both branches", () => {
  const nas = new Node("nas").found();
  const restored = new Node("nas", nas.operations);
  nas.invite();
  restored.write({ kind: "merge" });
  meet(nas, restored);
  const isForked = () => restored.operations.membership.members.get(nas.key)!.isForked;
  assert.equal(isForked(), true);
  restored.write({ kind: "merge" });
  assert.equal(isForked(), false);
});
