/**
 * A mesh in which something happens all the time: nodes write, join, leave, are revoked, killed and cut off.
 *
 *     deno task suite mesh-churn [--minutes 60] [--seed N]
 *
 * It prints what each node takes, and ends with 1 where the trees differ at the end, or where a node that was there all the
 * time has kept descriptors, or takes more memory with every minute.
 */
import { parseArgs } from "node:util";
import { Random } from "../fuzz/random.ts";
import { Churning, LASTING } from "./churning.ts";
import { allEqual } from "./files.ts";
import { networkMissing } from "./network.ts";
import { descriptorsKept, mibPerMinute, type Usage, usageOf } from "./usage.ts";

const MINUTE_MS = 60_000;
const LOOK_MS = 20_000;
/** The Workers of volumes, which keep databases open, end after this long instead of five minutes. */
const WORKER_REST_MS = 30_000;
/** After it, those Workers have ended and idle streams are closed. */
const REST_MS = 75_000;
const EQUAL_MS = 60_000;
/** Connections that come and go by themselves. */
const DESCRIPTORS_SPARE = 8;
/** In a few minutes, a heap that has not settled looks like a leak. */
const SLOPE_MINUTES_MIN = 45;
const MIB_PER_MINUTE_MAX = 0.3;

const { values } = parseArgs({
  options: { minutes: { type: "string", default: "60" }, seed: { type: "string", default: "1" } },
});
const missing = await networkMissing();
if (missing !== undefined) {
  console.error(missing);
  Deno.exit(2);
}
Deno.env.set("LUX9_REST_MS", `${WORKER_REST_MS}`);
Deno.exit(await churn(Number(values.minutes), new Random(Number(values.seed))) ? 0 : 1);

async function churn(minutes: number, random: Random): Promise<boolean> {
  await using churning = await Churning.start(random);
  const { lab } = churning;
  const started = performance.now();
  const usages: Usage[] = [];
  const look = () => {
    const usage = usageOf(lab.nodes, (performance.now() - started) / MINUTE_MS);
    usages.push(usage);
    const each = Object.entries(usage.of).map(([name, { mib, descriptors }]) =>
      `${name} ${mib.toFixed(0)} MiB, ${descriptors} open`
    );
    console.log(`${usage.minutes.toFixed(1)} min: ${each.join("; ")}`);
  };
  const rest = () => new Promise((done) => setTimeout(done, REST_MS));

  await rest();
  look();
  for (let lookedMs = performance.now(); performance.now() - started < minutes * MINUTE_MS;) {
    await churning.next();
    if (performance.now() - lookedMs < LOOK_MS) continue;
    lookedMs = performance.now();
    look();
  }
  await churning.end();
  console.log(churning.summary);
  const { ms, tree } = await allEqual(lab.nodes, EQUAL_MS);
  console.log(`${tree.length} files are equal on all nodes after ${ms.toFixed(0)} ms`);
  await rest();
  look();
  return LASTING.map((name) => isSteady(name, usages, minutes)).every(Boolean);
}

function isSteady(name: string, usages: readonly Usage[], minutes: number): boolean {
  // Without the last one, at rest.
  const slope = mibPerMinute(name, usages.slice(Math.floor(usages.length / 2), -1));
  const kept = descriptorsKept(name, usages);
  console.log(
    `${name}: ${slope.toFixed(2)} MiB a minute in the second half, ${kept} more open than at first`,
  );
  return kept <= DESCRIPTORS_SPARE && (minutes < SLOPE_MINUTES_MIN || slope <= MIB_PER_MINUTE_MAX);
}
