/**
 * The long form of the simulation of members and their copies:
 *
 *     deno task simulate mesh --first 1 --count 100000
 *     deno task simulate mesh --first 4711 --count 1
 *
 * The volume spreads in an overlay, whose degree goes by the seed; with `--held` each pair holds a stream.
 * It says how far it is, so that it can go on from there; with `--all` it goes on after a failure. With `--neglects rights` nobody looks at who may change the volume: that has to fail.
 */
import { parseArgs } from "node:util";
import { rememberValidSignatures } from "../../lib/signing/mod.ts";
import { simulateMany } from "./schedule.ts";
import type { Neglect } from "./world.ts";

const PROGRESS_MS = 60_000;

const { values } = parseArgs({
  options: {
    first: { type: "string", default: "1" },
    count: { type: "string", default: "100000" },
    all: { type: "boolean", default: false },
    neglects: { type: "string" },
    held: { type: "boolean", default: false },
  },
});
const first = Number(values.first);
const count = Number(values.count);
if (!(first >= 0 && count > 0)) throw new Error("--first and --count are numbers of schedules");
const neglects = values.neglects as Neglect | undefined;
rememberValidSignatures();
const start = performance.now();
let failed = 0;
let told = start;
for (let done = 1; done <= count; done++) {
  try {
    const seed = first + done - 1;
    await simulateMany(seed, 1, { neglects, degree: values.held ? undefined : seed % 3 === 0 ? 6 : 2 });
  } catch (thrown) {
    console.log((thrown as Error).message);
    for (let at = (thrown as Error).cause; at instanceof Error; at = at.cause) console.log(at.stack);
    if (!values.all) Deno.exit(1);
    failed++;
  }
  const now = performance.now();
  if (now < told + PROGRESS_MS && done < count) continue;
  told = now;
  const ms = ((now - start) / done).toFixed(0);
  console.log(
    `${done} of ${count} schedules, ${failed} failed, ${ms} ms each; next is --first ${first + done}`,
  );
}
Deno.exit(failed > 0 ? 1 : 0);
