/**
 * The long run of the simulation of replicas:
 *
 *     deno task simulate copies --first 1 --count 100000
 *     deno task simulate copies --first 4711 --count 1
 *
 * It prints its progress, so that a later run can resume. `--seconds N` stops it after that time, `--all`
 * continues after a failure, and `--on-demand` runs only schedules with an on-demand replica.
 */
import { parseArgs } from "node:util";
import { rememberValidSignatures } from "../../lib/signing/mod.ts";
import { scheduleOf, simulateMany } from "./schedule.ts";

const PROGRESS_MS = 60_000;

const { values } = parseArgs({
  options: {
    first: { type: "string", default: "1" },
    count: { type: "string", default: "100000" },
    seconds: { type: "string", default: "Infinity" },
    "on-demand": { type: "boolean", default: false },
    all: { type: "boolean", default: false },
  },
});
const first = Number(values.first);
const count = Number(values.count);
if (!(first >= 0 && count > 0)) throw new Error("--first and --count are numbers of schedules");
const budgetMs = Number(values.seconds) * 1000;
if (!(budgetMs > 0)) throw new Error(`--seconds is a number above 0, not ${values.seconds}`);
const seeds = Array.from({ length: count }, (_, i) => first + i)
  .filter((seed) => !values["on-demand"] || scheduleOf(seed).onDemand?.length);
rememberValidSignatures();
const start = performance.now();
let told = start;
let failed = 0;
let longestMs = 0;
for (const [i, seed] of seeds.entries()) {
  const began = performance.now();
  try {
    await simulateMany(seed, 1);
    longestMs = Math.max(longestMs, performance.now() - began);
  } catch (thrown) {
    failed++;
    console.log((thrown as Error).message);
    for (let at = (thrown as Error).cause; at instanceof Error; at = at.cause) console.log(at.stack);
    if (!values.all) Deno.exit(1);
  }
  const now = performance.now();
  const isLast = i === seeds.length - 1 || now - start >= budgetMs;
  if (now < told + PROGRESS_MS && !isLast) continue;
  told = now;
  const done = i + 1;
  const ms = ((now - start) / done).toFixed(1);
  console.log(
    `${done} of ${seeds.length} schedules, ${failed} failed, ${ms} ms each, at most ${
      longestMs.toFixed(0)
    }; ` +
      `next is --first ${seed + 1}`,
  );
  if (isLast) break;
}
Deno.exit(failed > 0 ? 1 : 0);
