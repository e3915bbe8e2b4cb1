import { type FramesOptions, fuzzFrames } from "./frames.ts";
import { amount } from "../support/form.ts";

const RUNS: Pick<FramesOptions, "through" | "isLater" | "count">[] = [
  { through: "engine", isLater: false, count: amount(30_000, 120_000) },
  { through: "engine", isLater: true, count: amount(15_000, 50_000) },
  { through: "socket", isLater: false, count: amount(10_000, 30_000) },
];

for (const { through, isLater, count } of RUNS) {
  const how = `${through}${isLater ? ", answering later" : ""}`;
  Deno.test(`fuzz: ${count} mutated frames through the ${how}`, async () => {
    const seed = Number(Deno.env.get("LUX9_SEED") ?? 1);
    console.log(`--seed ${seed} --count ${count} --through ${through}${isLater ? " --later" : ""}`);
    await fuzzFrames({ through, isLater, count, seed });
  });
}
