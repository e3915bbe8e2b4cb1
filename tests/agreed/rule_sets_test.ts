/** When later rules start and end, and what they do, on simulated nodes. */
import assert from "node:assert/strict";
import { applyChange, CLAIMS_MAX, type Context, type Unnamed } from "../../mesh/consensus/ledger/mod.ts";
import { CRYPTO, formedWorld, type SimulatedNode } from "./world.ts";

const MINUTE = 60_000;
const DAY = 86_400_000;
const TAKE = { kind: "take", name: "lock/l", ttlMs: DAY, keepMs: 0, isRetry: false } as const;

function decide(node: SimulatedNode, change: Unnamed): string | undefined {
  let code: string | undefined = "unanswered";
  node.submit(change, (refusal) => code = refusal?.code);
  node.world.run(MINUTE);
  return code;
}

/** Whether a drop by this node frees a lock of the first node. */
function drops(node: SimulatedNode): boolean {
  const [holder] = node.world.nodes;
  const lease = () => holder.replica!.final.ledger.get("leases", TAKE.name);
  decide(holder, TAKE);
  decide(node, { kind: "mark", drop: { name: TAKE.name, fence: lease()!.fence } });
  return lease() === undefined;
}

function adoptionBy(node: SimulatedNode): Extract<Unnamed, { kind: "mark" }> {
  node.world.run(MINUTE);
  return node.replica!.latestRules().adoption as Extract<Unnamed, { kind: "mark" }>;
}

Deno.test("rule sets: only the signed support of every member starts one, also of a member that is away", () => {
  const world = formedWorld(1, 1, 3);
  const [, b, c] = world.nodes;
  const adopt = adoptionBy(b).adopt!;
  const forged = adopt.map((support) => support.member === "c" ? { ...support, signature: "" } : support);
  for (const supports of [[], adopt.filter(({ member }) => member !== "c"), forged]) {
    assert.equal(decide(b, { kind: "mark", adopt: supports }), undefined);
    assert.ok(!drops(b));
  }
  c.crash();
  b.crash();
  b.start();
  decide(b, adoptionBy(b));
  assert.ok(drops(b));
});

Deno.test("rule sets: a member that says nothing of them is named", () => {
  const [a, b] = formedWorld(1, 1).nodes;
  b.tamper = { in: (_, message) => message, out: (_, message) => ({ ...message, support: undefined }) };
  decide(b, { kind: "mark" });
  assert.deepEqual(a.replica!.latestRules(), { lacking: ["b"] });
});

Deno.test("rule sets: the first applies again after a member was added, and in a new era; a reader drops nothing", () => {
  const world = formedWorld(1, 1, 3);
  const [a, b, c] = world.nodes;
  world.setRole("c", "relay");
  for (const end of [() => world.setRole("c", "reader"), () => world.reset(a)]) {
    decide(b, adoptionBy(b));
    assert.ok(drops(b));
    end();
    world.run(MINUTE);
    assert.ok(!drops(b));
  }
  decide(b, adoptionBy(b));
  assert.deepEqual([drops(c), drops(b)], [false, true]);
});

Deno.test("rule sets: under the second, a full table of claims refuses claims and no lock", () => {
  const [a] = formedWorld(1, 1).nodes;
  decide(a, { ...TAKE, name: "once/0" });
  const first = a.replica!.final.ledger;
  decide(a, adoptionBy(a));
  const claim = first.get("leases", "once/0");
  const full = first.withRows(Array.from({ length: CLAIMS_MAX }, (_, at) => ["leases", `once/${at}`, claim]));
  const codes = [full, full.withRows(a.replica!.final.ledger.since(first))].flatMap((last) =>
    ["once/new", "lock/l"].map((name) => {
      const context = { rules: { crypto: CRYPTO }, era: "mesh", last } as Context;
      return applyChange(last, { ...TAKE, name, id: "i" }, { author: "a", key: "a" }, context).refusal?.code;
    })
  );
  assert.deepEqual(codes, ["ENOSPC", "ENOSPC", "ENOSPC", undefined]);
});
