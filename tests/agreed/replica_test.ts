/** Bad input and single faults, on simulated nodes. */
import assert from "node:assert/strict";
import { type Block, endorsementText, refOf, signBlock } from "../../mesh/consensus/dag/mod.ts";
import { signVote } from "../../mesh/consensus/finality/mod.ts";
import { Ledger, type Unnamed } from "../../mesh/consensus/ledger/mod.ts";
import { parseMessage } from "../../mesh/consensus/protocol/mod.ts";
import { CRYPTO, formedWorld, signerOf, type SimulatedNode, World } from "./world.ts";

const MINUTE = 60_000;
const DAY = 86_400_000;

function write(path: string, text: string) {
  return { kind: "write", path, data: btoa(text), mode: 0o644, time: 0 } as const;
}

function block(author: string, changes: readonly Unnamed[], fields: Partial<Block> = {}): Block {
  const { key = `${author}-key` } = fields;
  const payload = JSON.stringify({
    seen: 0,
    changes: changes.map((change, at) => ({ ...change, id: `c${at}` })),
  });
  const endorsement = signerOf(author).sign(endorsementText(key));
  return signBlock(
    { author, endorsement, number: 1, parents: [], payload, ...fields },
    "mesh",
    signerOf(key),
    CRYPTO,
  );
}

function tell(node: SimulatedNode, peer: string, message: object): void {
  node.act((replica) => replica.receive(peer, parseMessage(JSON.stringify({ era: "mesh", ...message }))));
}

const give = (node: SimulatedNode, peer: string, one: Block) =>
  tell(node, peer, { kind: "blocks", blocks: [one] });
const finalOf = (node: SimulatedNode) => node.replica!.final.ledger;
const textAt = (node: SimulatedNode, path: string) => atob(finalOf(node).get("files", path)?.data ?? "");

function cut(node: SimulatedNode, sides: number): void {
  node.sides = sides;
  node.world.relink();
}

Deno.test("Replica: refuses blocks that are malformed, forged, from nobody or from a revoked member", () => {
  const world = formedWorld(1, 3, 5);
  const [a] = world.nodes;
  world.setRole("e", "removed");
  const good = block("d", [write("x", "1")]);
  const cases: [Block, RegExp][] = [
    [{ ...good, number: -1 }, /malformed/],
    [{ ...good, payload: "{}" }, /forged/],
    [{ ...good, signature: "" }, /forged/],
    [{ ...good, author: "b" }, /forged/],
    [signBlock(good, "other-mesh", signerOf(good.key), CRYPTO), /forged/],
    [block("d", [], { author: "b" }), /not its author's/],
    [block("d", [], { number: 2 }), /does not follow/],
    [block("d", [], { parents: Array(17).fill(refOf(good)) }), /parents/],
    [block("d", [], { payload: " ".repeat(200_000) }), /payload/],
    [block("d", [write("x/../policies/p.yaml", "")]), /cannot read/],
    [block("nobody", []), /no member/],
    [block("e", []), /no member/],
  ];
  for (const [bad, message] of cases) {
    assert.throws(() => give(a, bad.author, bad), { code: "EPROTO", message });
  }
  give(a, "d", good);
  world.run(MINUTE);
  for (const node of world.nodes) assert.equal(textAt(node, "x"), "1");
  assert.ok(world.isAtRest);
});

Deno.test("Replica: a block beyond its author's role, or with an invalid policy, counts on no node", () => {
  const policy = write("policies/p.yaml", "valid");
  const cases = [
    ["admin", policy, "1"],
    ["member", write("y", ""), "1"],
    ["admin", write("policies/p.yaml", "invalid"), ""],
    ["member", policy, ""],
    ["member", { kind: "rename", path: "x", base: "c0", target: policy.path, targetBase: null }, ""],
    ["member", { kind: "dismiss", member: "a" }, ""],
    ...(["reader", "relay", "removed"] as const).map((role) => [role, { kind: "mark" }, ""] as const),
  ] as const;
  for (const [role, change, expected] of cases) {
    const world = formedWorld(1, 3);
    world.setRole("d", role);
    world.run(MINUTE);
    give(world.nodes[0], "b", block("d", [write("x", "1"), change]));
    world.run(MINUTE);
    for (const node of world.nodes) {
      assert.equal(finalOf(node).get("chains", "d-key")?.sealed, 1);
      assert.equal(textAt(node, "x"), expected, `${role} ${change.kind}`);
      assert.equal(textAt(node, policy.path), role === "admin" && expected ? "valid" : "");
    }
  }
});

Deno.test("Replica: of 20,000 blocks at once it holds 1,024, and unknown parents stop nobody", () => {
  for (const hasParents of [true, false]) {
    const world = formedWorld(1, 1, 3);
    const [a, b] = world.nodes;
    let last = block("c", [], { parents: hasParents ? [] : [{ key: "k", number: 9, id: "none" }] });
    let taken = 0;
    for (let number = 2; number <= (hasParents ? 20_001 : 1100); number++) {
      try {
        a.replica!.receive("c", { kind: "blocks", era: "mesh", blocks: [last] });
        taken++;
      } catch (thrown) {
        if ((thrown as { code: string }).code !== "ENOBUFS") throw thrown;
      }
      last = block("c", [], { number, parents: [refOf(last)] });
    }
    b.submit(write("x", "1"));
    world.run(MINUTE);
    assert.deepEqual([taken, textAt(b, "x"), world.isAtRest], [1024, "1", true]);
  }
});

Deno.test("Replica: a write from the year 3000 loses to the next one", () => {
  const world = formedWorld(1, 1);
  for (const [node, time] of [[world.nodes[1], Date.UTC(3000, 0)], [world.nodes[0], 0]] as const) {
    node.submit({ ...write("x", node.name), time });
    world.run(MINUTE);
    assert.equal(textAt(world.nodes[1], "x"), node.name);
  }
});

Deno.test("Replica: a voter that equivocates or lies loses its seat, until an admin adds it again", () => {
  for (const how of ["blocks", "votes"]) {
    const world = formedWorld(1, 4, 4);
    const [a, , c, d] = world.nodes;
    const { key } = d;
    const { applied, id } = finalOf(a).get("chains", key)!;
    const height = a.replica!.final.height + 1;
    for (const text of ["1", "2"]) {
      const checkpoint = { height, term: 0, by: "d", tips: [], state: text };
      const vote = signVote(
        { kind: "VOTE", height, round: 1, checkpoint, member: "d" },
        "mesh",
        signerOf(key),
        CRYPTO,
      );
      assert.throws(() => tell(a, "d", { kind: "votes", votes: [{ ...vote, round: 2 }] }), /forged/);
      if (how === "votes") tell(a, "d", { kind: "votes", votes: [vote] });
      else {
        give(
          a,
          "d",
          block("d", [write(text, text)], {
            key,
            number: applied + 1,
            parents: [{ key, number: applied, id }],
          }),
        );
      }
    }
    world.run(MINUTE);
    assert.equal(finalOf(c).voters.length, 3);
    assert.notEqual(textAt(c, "1") + textAt(c, "2"), "12");
    a.submit({ kind: "nominate", member: "d" });
    world.run(MINUTE);
    assert.ok(finalOf(c).voters.at(-1)!.key === d.key && d.key !== key);
  }
});

Deno.test("Replica: a state is not taken on the word of one who was the only voter once", () => {
  const world = formedWorld(1, 3);
  const d = world.nodes[3];
  d.crash();
  d.journal = [];
  d.start();
  const checkpoint = { height: 9, term: 2, by: "a", tips: [], state: Ledger.EMPTY.hash(CRYPTO) };
  const vote = signVote(
    { kind: "FINAL", height: 9, round: 1, checkpoint, member: "a" },
    "mesh",
    signerOf("a"),
    CRYPTO,
  );
  tell(d, "b", { kind: "hello", height: 9, state: checkpoint.state, tips: [], asks: false });
  const certificates = [{ checkpoint, round: 1, signatures: [vote] }];
  assert.throws(
    () => tell(d, "b", { kind: "part", certificates, rows: [], isDifference: false, isLast: true }),
    /not signed/,
  );
  world.run(MINUTE);
  assert.equal(finalOf(d).voters.length, 3);
});

Deno.test("Replica: a change that timed out without a quorum is withdrawn, also by the leader that proposed it", () => {
  for (const at of [0, 1, 2, 3]) {
    const world = formedWorld(1, 3);
    const node = world.nodes[at];
    world.run(MINUTE);
    world.nodes.forEach((one, side) => cut(one, 1 << side));
    node.submit(write("plain", "stands"));
    const change = node.submit({ ...write("x", "1"), ifVersion: 0 });
    world.run(10_000);
    node.act((replica) => replica.withdraw(change));
    world.run(MINUTE);
    world.nodes.forEach((one) => cut(one, 1));
    world.run(MINUTE);
    assert.deepEqual([textAt(node, "x"), textAt(node, "plain")], ["", "stands"]);
  }
});

Deno.test("Replica: a single voter from a backup decides nothing before a member has told it the newest state", () => {
  const world = formedWorld(1, 1);
  const [a, b] = world.nodes;
  const backup = [...a.journal];
  b.submit(write("x", "after the backup"));
  world.run(MINUTE);
  a.crash();
  a.journal = [...backup, { kind: "forgotten" }];
  a.sides = 2;
  a.start();
  a.submit(write("y", "restored"));
  world.run(MINUTE);
  assert.equal(textAt(a, "y"), "");
  cut(a, 1);
  world.run(MINUTE);
  assert.deepEqual([textAt(a, "x"), textAt(b, "y")], ["after the backup", "restored"]);
});

Deno.test("Replica: a claim is lost without renewals, and forgotten after its time to keep, counted while voters run", () => {
  const world = formedWorld(1, 1);
  const [a] = world.nodes;
  a.submit({ kind: "take", name: "once/j", ttlMs: 1000, keepMs: 3 * DAY, isRetry: false });
  const states = [1, 2, 3, 4].map(() => {
    world.run(DAY - 2 * MINUTE);
    a.submit({ kind: "mark" });
    world.run(MINUTE);
    a.journal = a.replica!.snapshot();
    a.crash();
    world.run(10 * DAY);
    a.start();
    return finalOf(a).get("leases", "once/j")?.state;
  });
  assert.deepEqual(states, ["lost", "lost", "lost", undefined]);
});

Deno.test("Replica: a mesh that does not use it writes no block, and has no timer", () => {
  const world = formedWorld(1, 1);
  for (const node of world.nodes) {
    node.crash();
    node.journal = [];
    node.start();
  }
  world.setRole("b", "member");
  world.run(5000);
  assert.ok(
    world.isAtRest &&
      world.nodes.every(({ journal }) => journal.every(({ kind }) => kind === "key" || kind === "support")),
  );
});

Deno.test("Replica: a former admin gains nothing by writing the mesh's first block with an old membership log", () => {
  const world = new World(1, 2);
  const [a] = world.nodes;
  const operations = [...world.log];
  world.setRole("b", "reader");
  for (const node of world.nodes) node.start();
  give(a, "b", block("b", [{ kind: "members", operations }, write("x", "1")]));
  world.run(MINUTE);
  assert.deepEqual([finalOf(a).get("chains", "b-key")?.sealed, textAt(a, "x")], [1, ""]);
});

Deno.test("Replica: tells voters that are lost for good from voters that are away", () => {
  for (const how of ["away", "removed", "restored"]) {
    const world = formedWorld(1, 3);
    const [a, b, c] = world.nodes;
    for (const node of [b, c]) node.crash();
    for (const node of [b, c]) {
      if (how === "removed") world.setRole(node.name, "removed");
      if (how !== "restored") continue;
      node.journal.push({ kind: "forgotten" });
      node.start();
    }
    a.submit({ kind: "mark" });
    world.run(MINUTE);
    assert.deepEqual(a.replica!.votersLostForGood.sort(), how === "away" ? [] : ["b", "c"], how);
  }
});

/** Node b has just met a, its only peer, whose state takes several parts. */
function joining(seed: number) {
  const world = formedWorld(seed, 1);
  const [a, b] = world.nodes;
  cut(b, 2);
  for (const name of "uvwx") a.submit(write(name, name.repeat(60_000)));
  world.run(MINUTE);
  cut(b, 1);
  return { world, a, b, hasState: () => textAt(b, "x") !== "" };
}

Deno.test("Replica: a state arrives at once, whenever its stream is replaced", () => {
  for (let seed = 1; seed <= 90; seed++) {
    const { world, a, b, hasState } = joining(seed);
    // With a change to write, messages wait for the disk.
    if (seed > 30) (seed > 60 ? a : b).diskMs = 20;
    world.run(seed % 30);
    if (seed > 30) (seed > 60 ? a : b).submit({ kind: "mark" });
    world.run(2);
    cut(b, 2);
    cut(b, 1);
    assert.ok(world.run(500, hasState), `seed ${seed}`);
  }
});

Deno.test("Replica: a peer that sends a part twice is asked again soon, but only once", () => {
  for (const times of [1, 2]) {
    const { world, a, hasState } = joining(1);
    let left = times;
    a.onSend = (message) => {
      if (message.kind === "part" && message.certificates.length > 0 && left-- > 0) a.send("b", message);
    };
    assert.equal(world.run(5000, hasState), times === 1);
    assert.ok(world.run(MINUTE, hasState));
  }
});
