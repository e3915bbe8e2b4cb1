/** `deno task suite nemesis [--minutes 60] [--seed N] [--keep FOLDER] [--release COMMIT]`: see README.md. */
import { parseArgs } from "node:util";
import { anySeed } from "../fuzz/random.ts";
import { nemesisMissing, runNemesis } from "./nemesis.ts";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    seed: { type: "string" },
    keep: { type: "string" },
    release: { type: "string" },
  },
});
const minutes = Number(values.minutes);
const seed = Number(values.seed ?? anySeed());
const error = minutes >= 0 && Number.isInteger(seed)
  ? await nemesisMissing()
  : "--minutes takes a number, and --seed a whole number";
if (error !== undefined) {
  console.error(error);
  Deno.exit(2);
}
console.log(`Seed ${seed}, ${minutes} minutes`);
try {
  const counts = await runNemesis({
    seed,
    minutes,
    keep: values.keep,
    release: values.release,
    withThinFolders: true,
  });
  console.log(`Passed: ${Object.entries(counts).map(([name, count]) => `${count} ${name}`).join(", ")}`);
} catch (thrown) {
  console.error(thrown instanceof Error ? thrown.message : thrown);
  Deno.exit(1);
}
Deno.exit(0);
