/**
 * Another node's network and processor, next to ssh. Without options, it writes its table into docs/design/benchmarks.md.
 * `--only NAME` runs one part. In the part `far`, `--work` and `--client` take lists, such as `git,make` and `fuse,fuse-stale`.
 */
import { parseArgs } from "node:util";
import { cpuName, publish, table } from "../report.ts";
import type { Row } from "../servers/row.ts";
import type { Choice } from "./far.ts";
import { type Pair, startPair } from "./pair.ts";

/** Each is the file NAME.ts of this folder, which exports `measure`. */
const PARTS: readonly string[] = ["forward", "cpu", "far"];

const { values: { only = PARTS, rounds, work, client } } = parseArgs({
  options: {
    only: { type: "string", multiple: true },
    rounds: { type: "string", default: "5" },
    work: { type: "string" },
    client: { type: "string" },
  },
});
const unknown = only.find((name) => !PARTS.includes(name));
if (unknown !== undefined) throw new Error(`--only ${unknown}: the parts are ${PARTS.join(", ")}`);

const choice: Choice = { work: work?.split(","), client: client?.split(",") };

await using pair = await startPair();
const rows: string[][] = [];
for (const name of only) {
  const { measure }: { measure(pair: Pair, rounds: number, choice: Choice): Promise<Row[]> } = await import(
    `./${name}.ts`
  );
  for (const { what, lux9, beside = "", target } of await measure(pair, Number(rounds), choice)) {
    rows.push([what, lux9, beside, target?.text ?? "", target ? (target.isMet ? "yes" : "**no**") : ""]);
  }
}
const text = `${cpuName()}, ${rounds} interleaved rounds.\n\n` +
  table(["", "Lux9", "beside it", "target", "met"], rows);
console.log(text);
if (Deno.args.length === 0) await publish("bench-net", text);
