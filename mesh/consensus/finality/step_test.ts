import assert from "node:assert/strict";
import { type Checkpoint, type Height, startHeight, step, toleranceOf, type Vote } from "./mod.ts";

const START = startHeight(1, [..."abcd"].map((member) => ({ member, key: member })), "a");

/** `ab VOTE 1 a`: a and b vote in round 1 for the checkpoint that a proposed. */
function votes(line: string): Vote[] {
  const [members, kind, round, value = ""] = line.split(" ");
  const checkpoint = value ? { by: value } as Checkpoint : undefined;
  const common = {
    kind: kind as Vote["kind"],
    height: 1,
    round: Number(round),
    value,
    checkpoint,
    signature: "",
  };
  return [...members].map((member) => ({ ...common, member, key: member }));
}

/** What voter d signs, given lines of votes and times. */
function signedAfter(...events: (string | number)[]): string {
  let state: Height = START;
  let now = 0;
  const voter = {
    member: "d",
    hasBlocks: () => true,
    reaches: () => true,
    accepts: () => true,
    propose: () => ({ by: "d" } as Checkpoint),
    sign: (kind: string, round: number, checkpoint?: Checkpoint) =>
      votes(`d ${kind} ${round} ${checkpoint?.by ?? ""}`)[0],
  };
  const written = new Set<Vote>();
  for (const event of events) {
    if (typeof event === "number") now = event;
    const out = step(Object.freeze(state), {
      now,
      votes: typeof event === "string" ? votes(event) : [],
      voter,
    });
    out.write.forEach((vote) => written.add(vote));
    assert.ok(out.send.every((vote) => vote.member !== "d" || written.has(vote)));
    ({ state } = out);
  }
  return state.votes.flatMap(({ member, kind, round, value }) => member === "d" ? kind + round + value : [])
    .join(" ");
}

Deno.test("step: one VOTE a round, also after SKIP, and never SKIP with FINAL", () => {
  assert.equal(signedAfter("ab VOTE 1 a"), "VOTE1a FINAL1a");
  assert.equal(signedAfter("b VOTE 1 b", "a VOTE 1 c"), "");
  assert.equal(signedAfter(0, 999), "");
  assert.equal(signedAfter(0, 1000, "ab VOTE 1 a"), "SKIP1 VOTE1a");
});

Deno.test("step: a round that was not skipped binds voters and leaders of later rounds", () => {
  assert.equal(signedAfter("abc SKIP 1", "b VOTE 2 b"), "VOTE2b");
  assert.equal(signedAfter("ab VOTE 1 a", "b VOTE 2 b"), "VOTE1a FINAL1a");
  assert.equal(signedAfter("ab VOTE 1 a", "abc SKIP 2", "c VOTE 3 c"), "VOTE1a FINAL1a");
  assert.equal(signedAfter("ab VOTE 1 a", "abc SKIP 2", "abc SKIP 3"), "VOTE1a FINAL1a VOTE4a");
});

Deno.test("step: a liar's votes are reported, and do not pile up", () => {
  const flood = Array.from(
    { length: 200 },
    (_, at) => [...votes(`a VOTE 1 x${at}`), ...votes(`a SKIP ${at + 1}`)],
  );
  const { state, lies } = step(START, { now: 0, votes: flood.flat() });
  assert.ok(lies.length > 0 && state.votes.length <= 10);
});

Deno.test("toleranceOf: the table of the manual", () => {
  const table = [1, 2, 3, 4, 5, 6, 7].map(toleranceOf);
  assert.deepEqual(
    [table.map(({ away }) => away).join(""), table.map(({ lying }) => lying).join("")],
    ["0011122", "0101212"],
  );
});
