/** Runs the random schedules of the simulations of SQLite. */
import assert from "node:assert/strict";
import { type Random, randomFrom } from "../tree/testing/simulation.ts";
import { type Copy, meet, World } from "./copies.ts";

const ROUNDS_MAX = 8;

/** Runs each on two or three replicas. For the first that fails, reports the seed and the operations. */
export async function runSchedules(
  first: number,
  count: number,
  run: (copies: readonly Copy[], random: Random, log: (line: string) => void) => void,
  before: (copy: Copy) => void,
): Promise<void> {
  for (let seed = first; seed < first + count; seed++) {
    const script: string[] = [];
    const random = randomFrom(seed);
    try {
      await World.with(2 + random(2), (copies) => run(copies, random, (line) => script.push(line)), before);
    } catch (thrown) {
      throw new Error(`Seed ${seed}:\n${script.join("\n")}\n${(thrown as Error).message}`, { cause: thrown });
    }
  }
}

/** Like `meet`, for merges that write repairs, which need further exchanges. */
export function meetRepairing(
  copies: readonly Copy[],
  onReceived?: (to: Copy, from: Copy) => void,
): string[] {
  for (let round = 0; new Set(copies.map(({ index }) => index.heads())).size > 1; round++) {
    assert.ok(round < ROUNDS_MAX, "The copies go on repairing for ever");
    for (const to of copies) {
      for (const from of copies.filter((copy) => copy !== to)) {
        to.receive(from);
        onReceived?.(to, from);
      }
    }
  }
  return meet(copies);
}
