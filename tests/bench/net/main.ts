/** Another node's network and processor, next to ssh. `--only NAME` runs one part. Without options, it writes its table into docs/design/benchmarks.md. */
import { parseArgs } from "node:util";
import { cpuName, publish, table } from "../report.ts";
import type { Row } from "../servers/row.ts";
import { type Pair, startPair } from "./pair.ts";

/** Each is the file NAME.ts of this folder, which exports `measure`. */
const PARTS: readonly string[] = ["forward", "cpu", "far"];

const { values: { only = PARTS, rounds } } = parseArgs({
  options: { only: { type: "string", multiple: true }, rounds: { type: "string", default: "5" } },
});
const unknown = only.find((name) => !PARTS.includes(name));
if (unknown !== undefined) throw new Error(`--only ${unknown}: the parts are ${PARTS.join(", ")}`);

await using pair = await startPair();
const rows: string[][] = [];
for (const name of only) {
  const { measure }: { measure(pair: Pair, rounds: number): Promise<Row[]> } = await import(`./${name}.ts`);
  for (const { what, lux9, beside = "", target } of await measure(pair, Number(rounds))) {
    rows.push([what, lux9, beside, target?.text ?? "", target ? (target.isMet ? "yes" : "**no**") : ""]);
  }
}
const text = `${cpuName()}, ${rounds} interleaved rounds.\n\n` +
  table(["", "Lux9", "beside it", "target", "met"], rows);
console.log(text);
if (Deno.args.length === 0) await publish("bench-net", text);
