import assert from "node:assert/strict";
import { simulate } from "./testing/simulation.ts";
import { nextStep, type Step, type View } from "./next_step.ts";

/** LUX9_ROLL_SEEDS=10000 runs more. */
const SEEDS = Number(Deno.env.get("LUX9_ROLL_SEEDS") ?? 60);

Deno.test("a roll keeps its invariants through crashes and partitions, and ends when they do", () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      for (const what of Object.keys(simulate(seed))) seen.add(what);
    } catch (cause) {
      throw new Error(`Seed ${seed}`, { cause });
    }
  }
  assert.deepEqual([...seen].sort(), [
    "confirmed",
    "failed",
    "interrupted",
    "lost",
    "raced",
    "rollback",
    "trial",
  ]);
});

Deno.test("the simulation finds a node that ignores the quorum, a pause or a failure", () => {
  const careless: [RegExp, (view: View) => Step][] = [
    [/the quorum stays/, (view) => nextStep({ ...view, quorum: 0 })],
    [/a pause holds/, (view) => nextStep({ ...view, order: { ...view.order, isPaused: false } })],
    [/a failure stops|one node/, (view) => {
      const forget = (name: string) => name === view.self.name ? {} : { failures: [] };
      return nextStep({
        ...view,
        reports: new Map([...view.reports].map(([name, one]) => [name, { ...one, ...forget(name) }])),
      });
    }],
  ];
  for (const [broken, decide] of careless) {
    assert.throws(() => {
      for (let seed = 1; seed <= 200; seed++) simulate(seed, decide);
    }, broken);
  }
});
