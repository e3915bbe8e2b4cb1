/**
 * The first view of the page: a new browser profile signs in to a node that has served no request yet.
 * Then a folder of 2,000 photos scrolls from top to bottom, while the node makes their thumbnails.
 * Arguments: rounds of the first view, and pixels a frame.
 */
import { findTool } from "../../../cli/base/system_tools.ts";
import { HttpRig } from "../../http/rig.ts";
import { labOf } from "../../page/lab_of.ts";

const ROUNDS = Number(Deno.args[0] ?? 5);
const MEDIAN_MS_MAX = 1000;
/** 3,600 px a second, as a quick flick. */
const PX_PER_FRAME = Number(Deno.args[1] ?? 60);
/** At 60 frames a second, a frame that comes later than this was dropped. */
const LATE_MS = 25;

const chromium = findTool("chromium");
if (chromium === undefined) throw new Error("Install chromium");
const { timeFirstView, timeScrolling } = await import(
  import.meta.resolve("../../page/browser/visit.ts")
);
const times: number[] = [];
for (let round = 0; round < ROUNDS; round++) {
  await using rig = await HttpRig.start({ demo: true });
  const { ms, bytes } = await timeFirstView(chromium, await rig.signInUrl());
  console.log(`${ms.toFixed(0)} ms, ${bytes} bytes of script`);
  times.push(ms);
}
const median = times.sort((a, b) => a - b)[ROUNDS >> 1];
console.log(`median ${median.toFixed(0)} ms; the limit is ${MEDIAN_MS_MAX}`);
for (const size of ["desktop", "phone"]) {
  await using rig = await HttpRig.start({ demo: true });
  const speeds: Record<string, number[]> = await timeScrolling(labOf(chromium, rig), size, PX_PER_FRAME);
  for (const [speed, frames] of Object.entries(speeds)) {
    const at = (part: number) =>
      frames.toSorted((a, b) => a - b)[Math.floor(frames.length * part)].toFixed(1);
    const late = frames.filter((ms) => ms > LATE_MS).length;
    console.log(
      `2,000 photos on a ${size}, ${speed}: median frame ${at(0.5)} ms, p99 ${at(0.99)} ms,`,
      `${late} of ${frames.length} late`,
    );
  }
}
Deno.exit(median <= MEDIAN_MS_MAX ? 0 : 1);
