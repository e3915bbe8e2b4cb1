/** `deno task suite soak-servers [--kills 1000] [--swaps 1000] [--seed N]` */
import { parseArgs } from "node:util";
import { anySeed } from "../fuzz/random.ts";
import { runSoak } from "./soak.ts";

const { values } = parseArgs({
  options: {
    kills: { type: "string", default: "1000" },
    swaps: { type: "string", default: "1000" },
    seed: { type: "string" },
  },
});
const [kills, swaps, seed] = [values.kills, values.swaps, values.seed ?? anySeed()].map(Number);
if (![kills, swaps, seed].every((number) => Number.isInteger(number) && number >= 0)) {
  console.error("--kills, --swaps and --seed take whole numbers");
  Deno.exit(2);
}
console.log(`Seed ${seed}, ${kills} kills and ${swaps} swaps`);
console.log(`Passed:\n${await runSoak({ seed, kills, swaps, onProgress: console.log })}`);
