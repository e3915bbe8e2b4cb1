/** Runs on an engine whose Workers die and hang, watched. */
import { join } from "node:path";
import { CAT, command, LIMITS, testEngine } from "../../../translators/engine/testing/fixture.ts";
import { collectGarbage } from "../../../lib/collect_garbage.ts";
import { MIB, openDescriptors, sleep } from "../../support/process.ts";
import type { Verdict } from "../load/verdict.ts";

const IN_FLIGHT = 8;
/** A Worker dies in the middle of every so manyth run. */
const DEATHS_EVERY = 500;
/** All in the first half: Deno cannot end a thread that hangs, so its memory stays. */
const HANGS = 2;
const GROWTH_MAX = { megabytes: 32, descriptors: 8 };
/** Dead and extra Workers have ended after it. */
const REST_MS = 3000;
const PROGRAM = new URL("../../../translators/engine/testing/flaky_worker.ts", import.meta.url);

/** Every run whose Worker dies is run again by another one, so that none is lost; one that hangs is a deadline. */
export async function replacedWorkers(runs: number): Promise<Verdict> {
  await using test = testEngine({ workerProgram: PROGRAM });
  const { engine, request, folder } = test;
  const cat = command(CAT);
  const input = new TextEncoder().encode("the same as ever");
  const problems: string[] = [];
  const expected = { deaths: 0, hangs: 0 };
  let started = 0;

  const one = async (name: string, wallMs: number = LIMITS.wallMs) => {
    const { failure, output } = await engine.run(request(cat, {
      args: [name],
      stdin: { kind: "bytes", bytes: input },
      limits: { ...LIMITS, wallMs },
    }));
    if (name === "hang") {
      if (failure?.reason !== "deadline") problems.push(`a hanging Worker gave ${failure?.error.message}`);
    } else if (failure) problems.push(failure.error.message);
    else if (output.kind !== "bytes" || output.bytes.length !== input.length) problems.push("another output");
  };
  const caller = async (end: number) => {
    while (started < end) {
      const i = started++;
      if (i % DEATHS_EVERY === 1 && expected.hangs < HANGS) {
        expected.hangs++;
        await one("hang", 50);
      } else if (i % DEATHS_EVERY === 100) {
        expected.deaths++;
        await one(`die once ${join(folder, `death.${i}`)}`);
      } else await one("cat");
    }
  };
  const usageAfter = async (end: number) => {
    await Promise.all(Array.from({ length: IN_FLIGHT }, () => caller(end)));
    // A Worker is replaced only when a run needs it, so fill the pool before counting.
    await Promise.all(Array.from({ length: IN_FLIGHT }, () => one("cat")));
    await sleep(REST_MS);
    collectGarbage();
    return { megabytes: Deno.memoryUsage().rss / MIB, descriptors: openDescriptors(Deno.pid) };
  };
  const half = await usageAfter(runs >> 1);
  const whole = await usageAfter(runs);
  const grown = whole.megabytes - half.megabytes;
  const kept = whole.descriptors - half.descriptors;
  const { replaced } = engine.status();
  return {
    holds: problems.length === 0 && replaced === expected.deaths + expected.hangs &&
      grown < GROWTH_MAX.megabytes && kept <= GROWTH_MAX.descriptors,
    says:
      `${runs} runs while ${expected.deaths} Workers died and ${expected.hangs} hung: ${replaced} replaced, ` +
      `${problems.length} runs lost${problems.length > 0 ? ` (${problems.slice(0, 3).join("; ")})` : ""}, ${
        grown.toFixed(1)
      } MB and ${kept} descriptors more in the second half`,
  };
}
