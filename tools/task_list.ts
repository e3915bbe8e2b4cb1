/** Prints the tasks of deno.json, for `./lux9 task` without a name. */
import config from "../deno.json" with { type: "json" };

console.log("Usage: ./lux9 task NAME [ARGUMENT…]\n");
for (const [name, { description }] of Object.entries(config.tasks)) {
  console.log(`  ${name.padEnd(12)} ${description}`);
}
