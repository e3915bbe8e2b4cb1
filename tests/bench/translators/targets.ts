/**
 * Six figures of computed files, each taking turns with its peer:
 * `deno task bench-compute [--only mesh|again|zip|reads] [--rounds N] [--scale FRACTION]`.
 * It needs root for network namespaces, two cores, FUSE, libjpeg-turbo-progs, make, zip, rustc and cc.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { buildLoad9p } from "../load9p.ts";
import { median, table } from "../report.ts";
import { startLux9 } from "../subjects.ts";
import { measureZipMembers } from "./archives.ts";
import { measureAgain, measureMesh } from "./photos.ts";
import { buildPrograms } from "./programs.ts";
import { type Reads, ReadsBench } from "./reads.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    rounds: { type: "string", default: "3" },
    scale: { type: "string", default: "1" },
  },
});
const rounds = Number(values.rounds);
const scale = Number(values.scale);
const work = fileURLToPath(new URL("../../../.lux9/bench", import.meta.url));
await Deno.mkdir(work, { recursive: true });

const PARTS = {
  mesh: () => measureMesh(rounds, 1000 * scale),
  again: () => measureAgain(rounds, [1000 * scale, 10_000 * scale]),
  zip: () => measureZipMembers(work, rounds, 5000 * scale),
  reads: measureReads,
};
const rows: string[][] = [];
for (const [name, measure] of Object.entries(PARTS)) {
  if ((values.only ?? name) !== name) continue;
  const measured = await measure();
  console.error(measured.map((row) => row.join("; ")).join("\n"));
  rows.push(...measured);
}
console.log(table(["work", "measured", "next to", "ratio"], rows));

async function measureReads(): Promise<string[][]> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(
    await Deno.makeTempDir({ dir: work }),
    (made) => Deno.remove(made, { recursive: true }),
  );
  const home = join(folder, "home");
  const tree = join(folder, "tree");
  await Deno.mkdir(tree);
  for (const { name, wasm } of await buildPrograms(folder)) {
    await Deno.mkdir(join(home, "translators", name), { recursive: true });
    await Deno.copyFile(wasm, join(home, "translators", name, "module.wasm"));
  }
  const node = stack.adopt(await startLux9(tree, home), (node) => node.stop());
  const bench = new ReadsBench(await buildLoad9p(work), node, tree);
  await bench.prepare();
  const measured: Pick<Reads, "openUs" | "listMs">[] = [];
  for (let round = 0; round <= rounds; round++) measured.push(await bench.measureOpensAndListings());
  function row(title: string, unit: string, pick: (reads: typeof measured[0]) => number[]): string[] {
    // Round 0 warms the compilers.
    const [own, stored] = [0, 1].map((i) => median(measured.slice(1).map((reads) => pick(reads)[i])));
    return [
      title,
      `${own.toFixed(0)} ${unit}`,
      `stored: ${stored.toFixed(0)} ${unit}`,
      (own / stored).toFixed(1),
    ];
  }
  return [
    row("`ls -l` of 1,000 warm recipes", "ms", ({ listMs }) => [listMs.warm, listMs.stored]),
    row("uncached read by an installed module", "µs", ({ openUs }) => [openUs.uncached, openUs.stored]),
  ];
}
