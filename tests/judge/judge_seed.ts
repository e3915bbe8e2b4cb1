/** Judges one seed. run.ts starts this program in new namespaces, with the plan as its argument. */
import { execFileSync } from "node:child_process";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { checkRecovery, checkUnchanged, WAITING_COMMANDS } from "./checks.ts";
import type { Round } from "./deal.ts";
import { EDITS, fill } from "./edits.ts";
import { backUp, EVENTS } from "./events.ts";
import { Folder, type FolderKind } from "./folder.ts";
import { growingLog } from "./growing_log.ts";
import { Fault, Machine } from "./machine.ts";
import { Random } from "./random.ts";
import type { World } from "./world.ts";

export interface Plan {
  readonly seed: number;
  /** Each round has some edits, an event with more edits, and a checkpoint. */
  readonly rounds: readonly Round[];
  readonly folders: readonly FolderKind[];
  readonly edits: readonly string[];
  readonly launcher: string;
  /** An empty directory to mount the machine's disks on. */
  readonly top: string;
  readonly isVerbose: boolean;
}

const EDITS_AT_ONCE = 3;
/** Lux9 takes other paths for a file that was just written than for one that has rested for two seconds. */
const REST_MS = 3000;
const PAUSES_MS = [0, 0, 300, REST_MS];

process.exit(await judgeSeed(JSON.parse(process.argv[2])) ? 0 : 1);

async function judgeSeed(plan: Plan): Promise<boolean> {
  process.umask(0o022);
  execFileSync("ip", ["link", "set", "lo", "up"]);
  const actions: string[] = [];
  const world = makeWorld(plan, actions);
  try {
    await play(world, plan);
    console.log(`ok   seed ${plan.seed}: ${plan.folders.join(", ")}; ${plan.rounds.map(nameOf).join(", ")}`);
    return true;
  } catch (thrown) {
    console.log([
      `FAIL seed ${plan.seed}. The actions so far:`,
      ...actions.map((action) => `  ${action}`),
      ...new Set([reasonOf(thrown), ...changesByLux9(world)]),
    ].join("\n"));
    return false;
  } finally {
    await world.machine.stopNode("SIGKILL");
  }
}

function makeWorld(plan: Plan, actions: string[]): World {
  const random = new Random(plan.seed);
  const machine = new Machine(plan.top, plan.launcher, plan.isVerbose);
  const folders = plan.folders.map((kind) => new Folder(kind, machine.folderDisk));
  const nextEdit = random.deck(plan.edits);
  // The number of checkpoints depends on timing, so their draws must not shift those of the edits.
  const nextCommand = new Random(plan.seed).deck(WAITING_COMMANDS);
  function log(action: string): void {
    actions.push(action);
    if (plan.isVerbose) console.log(`# ${action}`);
  }
  async function edit(): Promise<void> {
    for (let i = 0; i < Math.min(EDITS_AT_ONCE, plan.edits.length); i++) {
      const name = nextEdit();
      for (const folder of folders) log(`[${name}] ${folder.name}: ${EDITS[name](folder, random)}`);
      await sleep(random.pick(PAUSES_MS));
    }
  }
  return { machine, folders, vaults: [machine.vaultDisk], random, log, nextCommand, edit };
}

async function play(world: World, plan: Plan): Promise<void> {
  for (const folder of world.folders) fill(folder, world.random);
  await world.machine.startNode();
  await backUp(world);
  for (const round of plan.rounds) {
    await playRound(world, round);
    await checkRecovery(world);
  }
}

async function playRound(world: World, round: Round): Promise<void> {
  using logs = new DisposableStack();
  world.log(`[${nameOf(round)}]`);
  if (round.activity === "log") { for (const folder of world.folders) logs.use(growingLog(world, folder)); }
  await sleep(REST_MS);
  await world.edit();
  await EVENTS[round.event](world);
  if (round.activity === "log") world.log("stop appending");
}

function nameOf({ event, activity }: Round): string {
  return activity === "log" ? `${event} beside a log` : event;
}

/** A change in a backup folder may be the cause of another failure, so every report includes it. */
function changesByLux9(world: World): string[] {
  try {
    checkUnchanged(world);
    return [];
  } catch (thrown) {
    return [reasonOf(thrown)];
  }
}

function reasonOf(thrown: unknown): string {
  if (thrown instanceof Fault) return thrown.message;
  return `The judge could not go on: ${thrown instanceof Error ? thrown.stack : thrown}`;
}
