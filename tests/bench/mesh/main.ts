/**
 * Nodes of a mesh next to syncthing and automerge-repo, on two hosts of their own:
 *
 *     deno task bench-mesh [--only change|rest|files|large|folder-change|folder-files|folder-photos|folder-large|folder-link[-100|-300]|folder-far|reads|nodes|verdicts] [--rounds N]
 *                          [--changes N] [--files N] [--folder-files N] [--megabytes N] [--nodes 5,20,50] [--bulk MEGABYTES]
 *                          [--syncthing-fsync] [--rest SECONDS]
 *
 * All run at the same time and take turns in each round. A whole run writes its table into docs/design/benchmarks.md. It ends with 1
 * where a goal is missed, and with 2 where no hosts can be made.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { fileURLToPath } from "node:url";
import { Lab } from "../../mesh/lab.ts";
import { networkMissing } from "../../mesh/network.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { cpuName, median, publish, table } from "../report.ts";
import { AutomergeRepo } from "./automerge_repo.ts";
import { foldersInStep } from "./folders.ts";
import { Lux9 } from "./lux9.ts";
import { readsOfOthers } from "./reads.ts";
import { costOfSizes, costOfVerdicts } from "./sizes.ts";
import { HOSTS, makeFiles, pause, type Subject } from "./subject.ts";
import { Syncthing } from "./syncthing.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string", default: "" },
    rounds: { type: "string", default: "5" },
    changes: { type: "string", default: "40" },
    files: { type: "string", default: "10000" },
    "folder-files": { type: "string", default: "100000" },
    "syncthing-fsync": { type: "boolean", default: false },
    megabytes: { type: "string", default: "1024" },
    nodes: { type: "string", default: "5,20,50" },
    rest: { type: "string", default: "0" },
    bulk: { type: "string", default: "16" },
  },
});
const rounds = Number(values.rounds);
const LINK_MS = 1;
const SMALL_FILE_BYTES = 300;
/** Longer than direct streams stay open. */
const REST_MS = 60_000;
/** A change there takes more than a second. */
const SLOW_CHANGES = 2;

interface Row {
  readonly name: string;
  readonly what: string;
  /** The link has its delay. */
  readonly isDelayed: boolean;
  readonly target: string;
  measure(subjects: readonly Subject[]): Promise<Map<Subject, number[]>>;
  isMet(own: readonly number[], others: readonly (readonly number[])[]): boolean;
}

const ROWS: readonly Row[] = [
  {
    name: "change",
    what: "a change is visible on the other node",
    isDelayed: true,
    target: "p50 ≤ 50 ms, p99 ≤ 300 ms",
    measure: (subjects) =>
      inTurns(subjects, 0, (subject) => subject instanceof Syncthing ? SLOW_CHANGES : Number(values.changes)),
    isMet: (own) => percentile(own, 0.5) <= 50 && percentile(own, 0.99) <= 300,
  },
  {
    name: "rest",
    what: `the same after ${REST_MS / 1000} s without changes`,
    isDelayed: true,
    target: "≤ 250 ms",
    measure: (subjects) => inTurns(subjects, REST_MS, () => 1),
    isMet: (own) => median(own) <= 250,
  },
  {
    name: "files",
    what: `the first copy of ${Number(values.files).toLocaleString("en")} files`,
    isDelayed: false,
    target: "ahead of syncthing",
    measure: (subjects) => firstCopies(subjects, "files", Number(values.files), SMALL_FILE_BYTES),
    isMet: isAhead,
  },
  {
    name: "large",
    what: `the first copy of a file of ${values.megabytes} MiB`,
    isDelayed: false,
    target: "ahead of syncthing",
    measure: (subjects) => firstCopies(subjects, "large", 1, Number(values.megabytes) * 2 ** 20),
    isMet: isAhead,
  },
];

const missing = await networkMissing({ delay: true });
if (missing !== undefined) {
  console.error(missing);
  Deno.exit(2);
}
const work = join(fileURLToPath(new URL("../../..", import.meta.url)), ".lux9/bench");
const rows: string[][] = [];
let isMet = true;
for (const isDelayed of [true, false]) {
  const wanted = ROWS.filter((row) => row.name.startsWith(values.only) && row.isDelayed === isDelayed);
  if (wanted.length === 0) continue;
  await using lab = await Lab.meshed(HOSTS, { launcher: await bundledLauncher() });
  await using stack = new AsyncDisposableStack();
  const subjects: Subject[] = [stack.use(await Lux9.of(lab))];
  for (
    const other of [
      await Syncthing.start(lab.network, values["syncthing-fsync"]),
      await AutomergeRepo.start(lab.network, `${work}/mesh-automerge-repo`),
    ]
  ) {
    if (typeof other === "string") console.error(`skipped: ${other}`);
    else subjects.push(stack.use(other));
  }
  if (isDelayed) await lab.network.delay(HOSTS[1], LINK_MS);
  for (const row of wanted) {
    console.error(`measuring ${row.what}`);
    const measured = await row.measure(subjects);
    const of = (name: string) => [...measured].find(([subject]) => subject.name === name)?.[1] ?? [];
    const met = row.isMet(of("Lux9"), [of("syncthing")]);
    isMet &&= met;
    const figures = ["Lux9", "syncthing", "automerge-repo"].map((name) => textOf(of(name)));
    rows.push([row.what, ...figures, row.target, met ? "yes" : "**no**"]);
    console.error(rows.at(-1)!.join(" | "));
  }
}
const folderRows = await foldersInStep({
  only: values.only,
  rounds,
  fileBytes: SMALL_FILE_BYTES,
  megabytes: Number(values.megabytes),
  files: Number(values["folder-files"]),
  syncthingSyncs: values["syncthing-fsync"],
  restMs: Number(values.rest) * 1000,
});
for (const { what, ratioMax, msMax, ms, costs } of folderRows) {
  const own = ms.get("Lux9")!;
  const other = ms.get("syncthing") ?? [];
  const isRatioMet = ratioMax === undefined || other.length === 0 || median(own) < ratioMax * median(other);
  const met = isRatioMet && median(own) <= (msMax ?? Infinity);
  isMet &&= met;
  const speed = ratioMax === 1 ? "ahead of syncthing" : `${Number((1 / ratioMax!).toFixed(2))} of its speed`;
  const target = msMax === undefined ? speed : `≤ ${msMax / 1000} s`;
  const verdict = (ratioMax ?? msMax) === undefined ? ["", ""] : [target, met ? "yes" : "**no**"];
  const costOf = (name: string, all = costs.get(name)) =>
    all
      ? `; ${inUnits(median(all.map(({ cpuMs }) => cpuMs)))} processor, ${
        median(all.map(({ megabytes }) => megabytes))
      } MB`
      : "";
  rows.push([what, textOf(own) + costOf("Lux9"), textOf(other) + costOf("syncthing"), "", ...verdict]);
}
const alone: string[] = [];
if ("reads".startsWith(values.only)) {
  await using lab = await Lab.meshed(HOSTS, { launcher: await bundledLauncher() });
  console.error("measuring reads");
  alone.push(await readsOfOthers(lab));
}
if ("nodes".startsWith(values.only)) {
  const costs = await costOfSizes(values.nodes.split(",").map(Number), Number(values.bulk));
  alone.push(costs.table);
  isMet &&= costs.isMet;
}
if (values.only === "verdicts") alone.push(await costOfVerdicts(Number(values.nodes.split(",").at(-1))));
const note =
  `${cpuName()}. Medians of ${rounds} interleaved rounds, in brackets the fastest and the slowest; of changes, p50 and p99. ` +
  `The load average at the end was ${Deno.loadavg()[0].toFixed(1)}.`;
const whole = [
  ...rows.length > 0
    ? [table(["what", "Lux9", "syncthing", "automerge-repo", "target", "met"], rows), note]
    : [],
  ...alone,
].join("\n\n");
console.log(whole);
if (values.only === "") await publish("bench-mesh", whole);
Deno.exit(isMet ? 0 : 1);

/** So many changes of each subject a round, after a rest. */
async function inTurns(subjects: readonly Subject[], restMs: number, changes: (subject: Subject) => number) {
  const measured = new Map(subjects.map((subject) => [subject, [] as number[]]));
  for (const subject of subjects) await subject.change();
  for (let round = 0; round < rounds; round++) {
    for (const [subject, ms] of measured) {
      // All rest at the same time.
      if (subject === subjects[0]) await pause(restMs);
      for (let i = 0; i < changes(subject); i++) {
        await pause(50 + Math.random() * 100);
        ms.push(await timed(() => subject.change()));
      }
    }
  }
  return measured;
}

async function firstCopies(subjects: readonly Subject[], name: string, count: number, bytes: number) {
  const folder = await Deno.makeTempDir({ dir: work, prefix: "mesh-" });
  try {
    const files = await makeFiles(name, folder, count, bytes);
    const measured = new Map<Subject, number[]>();
    for (const subject of subjects) if (await subject.offer(files)) measured.set(subject, []);
    for (let round = 0; round < rounds; round++) {
      for (const [subject, ms] of measured) {
        // What was written before is not to be written while this is measured.
        await new Deno.Command("sync").output();
        ms.push(await timed(() => subject.copy(files)));
        await subject.drop(files);
      }
    }
    return measured;
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

async function timed(act: () => Promise<void>): Promise<number> {
  const started = performance.now();
  await act();
  return performance.now() - started;
}

function isAhead(own: readonly number[], [syncthing]: readonly (readonly number[])[]): boolean {
  return syncthing.length === 0 || median(own) < median(syncthing);
}

function percentile(ms: readonly number[], part: number): number {
  return ms.toSorted((a, b) => a - b)[Math.ceil(part * ms.length) - 1];
}

/** Many are p50 and p99. */
function textOf(ms: readonly number[]): string {
  if (ms.length === 0) return "";
  if (ms.length > rounds) return `${inUnits(percentile(ms, 0.5))}, ${inUnits(percentile(ms, 0.99))}`;
  return `${inUnits(median(ms))} (${inUnits(Math.min(...ms))}–${inUnits(Math.max(...ms))})`;
}

function inUnits(ms: number): string {
  return ms < 1000 ? `${ms.toPrecision(3)} ms` : `${(ms / 1000).toPrecision(3)} s`;
}
