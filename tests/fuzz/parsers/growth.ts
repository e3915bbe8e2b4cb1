/** Looks for inputs on which a parser's processor time grows faster than their size. Arguments choose parsers by name. */
import type { Buffer } from "node:buffer";
import { NineError } from "../../../os/mod.ts";
import { Random } from "../random.ts";
import { pumped, SEED, TIMES } from "./inputs.ts";
import { ALL_PARSERS } from "./all.ts";
import type { Parser } from "./parsers.ts";

/** Ten times this is within the limit of a recipe. */
const BYTES = Number(Deno.env.get("LUX9_FUZZ_BYTES") ?? 3000);
/** Between linear, 10, and quadratic, 100. */
const RATIO_MAX = 35;
const NOISE_MS = 30;

for (const [name, parser] of ALL_PARSERS) {
  if (Deno.args.length > 0 && !Deno.args.some((part) => name.includes(part))) continue;
  const random = new Random(SEED);
  let worstMs = 0;
  let faults = 0;
  for (let i = 0; i < 60 * TIMES && faults < 3; i++) {
    const input = pumped(random.pick(parser.samples), random);
    try {
      const firstMs = await costMs(parser, input(10 * BYTES));
      worstMs = Math.max(worstMs, firstMs);
      if (firstMs < NOISE_MS) continue;
      const smallMs = Math.max(1, await costMs(parser, input(BYTES)));
      // A second run tells growth from a collection of garbage.
      if (firstMs > RATIO_MAX * smallMs && await costMs(parser, input(10 * BYTES)) > RATIO_MAX * smallMs) {
        throw new Error(`${smallMs.toFixed(0)} ms, then ${firstMs.toFixed(0)} ms`);
      }
    } catch (thrown) {
      console.log(
        `FAIL ${name}: ${String(thrown).slice(0, 100)}: ${JSON.stringify(input(24).toString("latin1"))}`,
      );
      faults++;
      Deno.exitCode = 1;
    }
  }
  console.log(`${name}: at most ${worstMs.toFixed(0)} ms`);
}

/** The smaller of two clocks: the processor's counts other threads, and the wall's other programs. */
async function costMs({ run }: Parser, input: Buffer): Promise<number> {
  const before = process.cpuUsage();
  const beganMs = performance.now();
  try {
    await run(input);
  } catch (thrown) {
    if (!(thrown instanceof NineError)) throw thrown;
  }
  const { user, system } = process.cpuUsage(before);
  return Math.min((user + system) / 1000, performance.now() - beganMs);
}
