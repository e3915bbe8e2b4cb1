/** What the confined process costs next to a Worker, and a small translator in TypeScript. */
import { join } from "node:path";
import { children } from "../../../lib/supervisor/mod.ts";
import {
  CAT,
  command,
  type Source,
  source,
  type TestEngine,
  testEngine,
} from "../../../translators/engine/testing/fixture.ts";
import { buildTranslator, newTranslator } from "../../../translators/sdk/mod.ts";
import { median, table } from "../report.ts";

const RUNS = 300;
const SMALL = new TextEncoder().encode("hello world\n".repeat(10));
const LARGE = new Uint8Array(16 * 1024 * 1024);

/** A paragraph of the report. The two sides take turns. */
export async function measureConfined(folder: string, rounds: number): Promise<string> {
  const project = join(folder, "numbered");
  await newTranslator(project, "numbered", "ts");
  const script = source(await Deno.readFile(await buildTranslator(project)));
  const cat = command(CAT);
  let isInWorker = false;
  await using test = testEngine({ workersMax: 1, trusts: () => isInWorker });
  await test.engine.prepare(cat, false, "bench");
  const rows: string[][] = [];
  const row = async (name: string, sides: readonly boolean[], count: number, ms: () => Promise<number>) => {
    const found = new Map(sides.map((side) => [side, [] as number[]]));
    for (let round = 0; round < count; round++) {
      for (isInWorker of sides) found.get(isInWorker)!.push(await ms());
    }
    const cell = (side: boolean) => found.has(side) ? `${+median(found.get(side)!).toPrecision(2)} ms` : "";
    rows.push([name, cell(true), cell(false)]);
  };
  await row("the first run of a compiled module", [true, false], 1, () => timed(test, cat, SMALL, 1));
  await row("copying 120 bytes", [true, false], rounds, () => timed(test, cat, SMALL, RUNS));
  await row("copying 16 MiB", [true, false], rounds, () => timed(test, cat, LARGE, 3));
  await row("the first TypeScript translator of a home", [false], 1, () => timed(test, script, SMALL, 1));
  await row("a small TypeScript translator, warm", [false], rounds, () => timed(test, script, SMALL, RUNS));
  const memory = await children.get("translators")!.instance!.memory!();
  if (memory && "rssBytes" in memory) {
    rows.push(["resident memory", "", `${Math.round(memory.rssBytes / 1e6)} MB`]);
  }
  return "**Confinement.** From asking the engine to its answer. `js` and modules that are not built in run in the " +
    `confined process.\n\n${table(["", "in a Worker", "in the confined process"], rows)}`;
}

async function timed(
  { engine, request }: TestEngine,
  module: Source,
  bytes: Uint8Array,
  runs: number,
): Promise<number> {
  const times: number[] = [];
  for (let i = 0; i < runs; i++) {
    const order = request(module, { args: ["bench", "start=1"], stdin: { kind: "bytes", bytes } });
    const start = performance.now();
    const { failure, output } = await engine.run(order);
    times.push(performance.now() - start);
    if (failure) throw failure.error;
    if (output.kind === "file") await Deno.remove(output.path);
  }
  return median(times);
}
