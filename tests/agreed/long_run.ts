/**
 * Seeded schedules of 1 to 7 voters, then their histories through Porcupine.
 *
 *     deno task simulate agreed [--first 1] [--count 100000] [--sparse]
 */
import { parseArgs } from "node:util";
import { reasonOf } from "../../9p/mod.ts";
import { Histories, porcupineMissing } from "./history.ts";
import { runSchedule, runSparseSchedule } from "./schedule.ts";

const FAILURES_MAX = 10;
const { values } = parseArgs({
  args: Deno.args,
  options: {
    first: { type: "string", default: "1" },
    count: { type: "string", default: "100000" },
    sparse: { type: "boolean" },
  },
});
using histories = new Histories();
const sums: Record<string, number> = {};
let done = 0;
let failed = 0;
for (; done < Number(values.count) && failed < FAILURES_MAX; done++) {
  const seed = Number(values.first) + done;
  try {
    const { operations, counts } = values.sparse ? runSparseSchedule(seed) : runSchedule(seed);
    if (operations) histories.add({ name: `seed ${seed}`, operations });
    for (const [what, count] of Object.entries(counts)) sums[what] = (sums[what] ?? 0) + count;
  } catch (thrown) {
    failed++;
    console.log(`seed ${seed}: ${reasonOf(thrown)}`);
  }
}
const { user, system } = process.cpuUsage();
console.log(`${done} schedules, ${failed} failed, ${((user + system) / 1e6).toFixed(0)} s of processor time`);
console.log(Object.entries(sums).sort().map(([what, count]) => `${count} ${what}`).join(", "));
const checked = porcupineMissing() ? undefined : await histories.check();
console.log(checked?.report ?? `Linearizability is not checked: it ${porcupineMissing()}`);
if (failed > 0 || checked?.isLinearizable === false) Deno.exitCode = 1;
