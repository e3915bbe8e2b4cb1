/**
 * The judge of backups: `./lux9 task suite judge-backups`. It treats folders as real programs and users do. Whenever a command
 * reports success, it restores them with only the paper key, and compares the result with the disk.
 *
 * It imports nothing of Lux9, and sees only the output of commands and the disk. So it cannot share a mistake with
 * the code that it judges, and it can judge another checkout.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { ACTIVITIES, deal } from "./deal.ts";
import { EDITS } from "./edits.ts";
import { EVENTS } from "./events.ts";
import { FOLDER_KINDS, type FolderKind } from "./folder.ts";
import type { Plan } from "./judge_seed.ts";

const HERE = import.meta.dirname!;
const ACTIONS = [...Object.keys(EDITS), ...Object.keys(EVENTS)];
/** When the first process of these namespaces ends, the kernel ends the others and unmounts their disks. */
const NAMESPACES = ["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];

const USAGE = `Usage: ./lux9 task suite judge-backups [OPTION…]
  --seed N         the first seed (default: a random one)
  --count N        how many seeds (default: 1). Any 20 in a row have every event with each activity
  --jobs N         how many seeds run side by side (default: 5, or 1 with --verbose)
  --rounds N       how many events each seed has, each with edits and a checkpoint (default: 3)
  --actions A,B    only these edits and events. If no edit is among them, files are still saved
  --folders A,B    only these kinds of folder (default: ordinary, backup, and the thin kinds in turn)
  --without A,B    leave out these edits, events, activities or kinds of folder
  --launcher FILE  the lux9 to judge (default: $LUX9, or that of this checkout)
  --verbose        print every action, command and output
Edits: ${Object.keys(EDITS).join(", ")}
Events: ${Object.keys(EVENTS).join(", ")}
Activities: ${ACTIVITIES.join(", ")}
Folders: ${FOLDER_KINDS.join(", ")}`;

const options = readOptions();
if (options.help) {
  console.log(USAGE);
  process.exit(0);
}
const firstSeed = wholeNumber("seed", options.seed ?? String(randomInt(1_000_000)), 0);
const count = wholeNumber("count", options.count, 1);
const rounds = wholeNumber("rounds", options.rounds, 1);
// A seed spends most of its time waiting.
const jobs = wholeNumber("jobs", options.jobs ?? (options.verbose ? "1" : "5"), 1);
const without = namesIn("without", options.without, [...ACTIONS, ...ACTIVITIES, ...FOLDER_KINDS]) ?? [];
const isWanted = (name: string): boolean => !without.includes(name);
const actions = (namesIn("actions", options.actions, ACTIONS) ?? ACTIONS).filter(isWanted);
const folders = (namesIn("folders", options.folders, FOLDER_KINDS) ?? FOLDER_KINDS).filter(isWanted);
const activities = ACTIVITIES.filter(isWanted);
const launcher = resolve(options.launcher ?? process.env.LUX9 ?? join(HERE, "../../lux9"));
if (folders.length === 0) refuse("No kind of folder is left: name fewer in --without");
if (activities.length === 0) refuse("No activity is left: name fewer in --without");
if (!existsSync(launcher)) refuse(`There is no ${launcher}: give --launcher the file lux9 of a checkout`);
if (spawnSync("unshare", [...NAMESPACES, "ip", "link", "set", "lo", "up"]).status !== 0) {
  refuse("The judge needs root, unshare and ip, to unplug disks in mount and network namespaces of its own");
}
// A checkout's first start needs the network, which the namespaces lack.
if (spawnSync(launcher, ["--version"], { stdio: ["ignore", "ignore", "inherit"] }).status !== 0) {
  refuse(`${launcher} --version failed`);
}

const canHang = existsSync("/dev/fuse") && spawnSync("bindfs", ["--version"]).status === 0;
if (!canHang && actions.includes("hang-vault")) console.log("SKIP hang-vault: needs bindfs and /dev/fuse");
const edits = actions.filter((name) => name in EDITS);
const events = actions.filter((name) => name in EVENTS && (canHang || name !== "hang-vault"));

const running = new Set<ChildProcess>();
let isInterrupted = false;
// Both unshare and the first process of a namespace ignore these signals.
for (const signal of ["SIGINT", "SIGTERM"] as const) {
  process.on(signal, () => {
    isInterrupted = true;
    for (const child of running) child.kill("SIGKILL");
  });
}

const failed: number[] = [];
let nextSeed = firstSeed;
await Promise.all(Array.from({ length: Math.min(jobs, count) }, async () => {
  while (nextSeed < firstSeed + count && !isInterrupted) {
    const seed = nextSeed++;
    if (!await passes(seed)) failed.push(seed);
  }
}));
if (isInterrupted) refuse("Interrupted");
failed.sort((a, b) => a - b);
const repeat = failed.length > 0
  ? `. To repeat one, keep the other options and pass --count 1 --seed N: `
  : "";
console.log(`${count - failed.length} passed, ${failed.length} failed${repeat}${failed.join(", ")}`);
process.exit(failed.length > 0 ? 1 : 0);

async function passes(seed: number): Promise<boolean> {
  const plan: Plan = {
    seed,
    rounds: deal(seed, rounds, events.length > 0 ? events : ["only-edits"], activities),
    folders: foldersOf(seed),
    edits: edits.length > 0 ? edits : ["save"],
    launcher,
    top: mkdtempSync(join(tmpdir(), "lux9-judge-")),
    isVerbose: options.verbose,
  };
  const program = [process.execPath, "run", "-A", join(HERE, "judge_seed.ts"), JSON.stringify(plan)];
  const child = spawn("unshare", [...NAMESPACES, ...program], { stdio: ["ignore", "inherit", "inherit"] });
  running.add(child);
  const [code] = await once(child, "exit");
  running.delete(child);
  rmdirSync(plan.top);
  return code === 0;
}

/** Each folder costs a restore at every checkpoint, so by default the two thin kinds take turns. */
function foldersOf(seed: number): FolderKind[] {
  if (options.folders !== undefined || folders.length < FOLDER_KINDS.length) return folders;
  return folders.filter((kind) => kind !== (seed % 2 === 0 ? "thin" : "thin-backup"));
}

function readOptions() {
  try {
    return parseArgs({
      options: {
        seed: { type: "string" },
        count: { type: "string", default: "1" },
        jobs: { type: "string" },
        rounds: { type: "string", default: "3" },
        actions: { type: "string" },
        folders: { type: "string" },
        without: { type: "string" },
        launcher: { type: "string" },
        verbose: { type: "boolean", default: false },
        help: { type: "boolean" },
      },
    }).values;
  } catch (thrown) {
    return refuse(`${(thrown as Error).message}\n${USAGE}`);
  }
}

function wholeNumber(option: string, text: string, least: number): number {
  if (/^\d{1,15}$/.test(text) && Number(text) >= least) return Number(text);
  return refuse(`--${option} takes a whole number from ${least} on, not ${text}`);
}

function namesIn<T extends string>(
  option: string,
  list: string | undefined,
  known: readonly T[],
): T[] | undefined {
  if (list === undefined) return undefined;
  const names = list.split(",");
  const unknown = names.find((name) => !known.includes(name as T));
  if (unknown !== undefined) refuse(`--${option} takes ${known.join(", ")}, but not "${unknown}"`);
  return known.filter((name) => names.includes(name));
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
