/** Isolated servers next to their peers. `--only NAME` runs one part. Without options, it writes its table into docs/design/benchmarks.md. */
import { parseArgs } from "node:util";
import { cpuName, publish, table } from "../report.ts";
import type { Measure, Row } from "./row.ts";

/** Each is the file NAME.ts of this folder. */
const PARTS: readonly string[] = ["crash", "swap", "memory", "pages", "queue", "priority"];

const { values: { only = PARTS, rounds } } = parseArgs({
  options: { only: { type: "string", multiple: true }, rounds: { type: "string", default: "5" } },
});
const unknown = only.find((name) => !PARTS.includes(name));
if (unknown !== undefined) throw new Error(`--only ${unknown}: the parts are ${PARTS.join(", ")}`);

const rows: Row[] = [];
for (const name of only) {
  const { measure }: { measure: Measure } = await import(`./${name}.ts`);
  rows.push(...await measure({ rounds: Number(rounds) }));
}
const text = `${cpuName()}, ${rounds} interleaved rounds.\n\n` + table(
  ["", "Lux9", "beside it", "target", "met"],
  rows.map(({ what, lux9, beside = "", target }) => [
    what,
    lux9,
    beside,
    target?.text ?? "",
    target ? (target.isMet ? "yes" : "**no**") : "",
  ]),
);
console.log(text);
if (Deno.args.length === 0) await publish("bench-servers", text);
