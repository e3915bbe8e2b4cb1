/** The promises that the judge holds Lux9 to. Each check throws a `Fault` if one is broken. */
import { rmSync, statSync } from "node:fs";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Difference, differences, isNamed } from "./compare.ts";
import type { Folder } from "./folder.ts";
import { type Disk, Fault, type Result } from "./machine.ts";
import { Restorer } from "./restorer.ts";
import type { World } from "./world.ts";

const SYNC = "vault sync";
const WAIT = "status --wait";
/** These scan the folders, and wait for the vaults. */
export const WAITING_COMMANDS = [SYNC, WAIT, "status --wait --check"];
/** This one only reports what the node knows, so it is judged after the others have made the node look. */
const PLAIN_CHECK = "status --check";

/** The pauses between attempts to get a green status. They grow, because every attempt costs processor time. */
const RETRY_SECONDS = [3, 3, 15, 45];

/** The size of each growing file at some moment. */
type Sizes = ReadonlyMap<Folder, ReadonlyMap<string, number>>;

interface Answer extends Result {
  readonly command: string;
}

interface Checkpoint {
  /** A vault has lost data that it had confirmed. `vault sync` does not promise to notice that. */
  readonly hasOldDamage?: boolean;
  /** The time in which each command must end. */
  readonly msMax?: number;
}

/**
 * After the trouble has ended, every command must come to succeed, and be right. The user only answers Lux9's questions.
 * While a log grows, the plain check may go on saying that changes are on their way, since they always are.
 */
export async function checkRecovery(world: World): Promise<void> {
  const isGreen = (answers: readonly Answer[]) =>
    answers.every(({ command, isSuccess }) => isSuccess || command === PLAIN_CHECK && isBusy(world));
  let answers = await checkClaims(world);
  for (const [attempt, seconds] of RETRY_SECONDS.entries()) {
    if (isGreen(answers)) break;
    // The first answers may still be about the trouble, and offer to fill a folder whose disk has just come back.
    if (attempt > 0) await answerQuestions(world, answers.at(-1)!.output);
    await sleep(seconds * 1000);
    answers = await checkClaims(world);
  }
  if (!isGreen(answers)) {
    throw new Fault(`The trouble has ended, but the status does not become green:\n${transcriptOf(answers)}`);
  }
  // Lux9 may write to a folder that is synced both ways, so the next edits start from what is there.
  for (const folder of world.folders) if (!folder.isBackup) folder.written = folder.read();
}

/**
 * While a trouble keeps files from a vault, every command must fail. Only `status --wait`, which is no check, may name
 * those files instead. The demand is the same in a quiet folder and beside a log, so activity cannot improve a verdict.
 */
export async function checkAllFail(world: World, checkpoint?: Checkpoint): Promise<void> {
  const answers = await checkClaims(world, checkpoint);
  const passed = answers.filter(({ command, isSuccess }) => isSuccess && command !== WAIT);
  if (passed.length > 0) {
    throw new Fault(`The trouble lasts, but Lux9 reports success:\n${transcriptOf(passed)}`);
  }
}

/** For a case that the manual documents as passing. `vault sync` may fail, because it has to reach the vault. */
export async function checkStatusPasses(world: World): Promise<void> {
  const failed = (await checkClaims(world)).filter(({ command, isSuccess }) =>
    !isSuccess && command !== SYNC
  );
  if (failed.length > 0) {
    throw new Fault(`Nothing is at risk, but the status fails:\n${transcriptOf(failed)}`);
  }
}

/**
 * Runs every command that can claim success. Each may fail, but one that succeeds must be right at the moment when it ends.
 * One command's scan does the work of the next, so they take turns to go first, alone. The other waits run side by side.
 */
export async function checkClaims(world: World, { hasOldDamage, msMax }: Checkpoint = {}): Promise<Answer[]> {
  using restorer = new Restorer(world.machine);
  const faults: string[] = [];
  async function judge(command: string): Promise<Answer> {
    const sizes = sizesOfLogs(world);
    const result = await world.machine.run(command.split(" "), { msMax });
    world.log(`${command} ${result.isSuccess ? "succeeds" : "fails"}`);
    if (result.isSuccess && !(hasOldDamage && command === SYNC)) {
      const claim = { sizes, output: result.output, namesIgnored: command !== SYNC };
      const problems = await restoreProblems(world, restorer, world.vaults, claim);
      const heading = `${command} reported success, but the restore differs from the disk. In the restore:`;
      if (problems.length > 0) faults.push(heading, ...problems, result.transcript);
    }
    return { ...result, command };
  }
  const first = world.nextCommand();
  const answers = [await judge(first)];
  answers.push(...await Promise.all(WAITING_COMMANDS.filter((command) => command !== first).map(judge)));
  answers.push(await judge(PLAIN_CHECK));
  if (faults.length > 0) throw new Fault(faults.join("\n"));
  checkUnchanged(world);
  return answers;
}

/** Whatever happens to other vaults during `act`, this one must have all that the folders had before. */
export async function checkKeepsUp(world: World, vault: Disk, act: () => Promise<void>): Promise<void> {
  const sizes = sizesOfLogs(world);
  await act();
  using restorer = new Restorer(world.machine);
  const problems = await restoreProblems(world, restorer, [vault], {
    sizes,
    output: "",
    namesIgnored: false,
  });
  if (problems.length > 0) {
    throw new Fault(`The trouble of another vault has held up ${vault.mountPoint}:\n${problems.join("\n")}`);
  }
}

/** Lux9 must change nothing in a backup folder, since the judge never asks it to. A log is compared once it rests. */
export function checkUnchanged({ folders }: World): void {
  const changes = folders.filter(({ isBackup }) => isBackup).flatMap((folder) =>
    differences(folder.written, folder.read())
      .filter(({ path }) => !folder.growing.has(path))
      .map((difference) => describe(folder, difference))
  );
  if (changes.length > 0) {
    throw new Fault(`Lux9 changed a backup folder. On the disk:\n${changes.join("\n")}`);
  }
}

export function isBusy({ folders }: World): boolean {
  return folders.some(({ growing }) => growing.size > 0);
}

function sizesOfLogs({ folders }: World): Sizes {
  return new Map(folders.map((folder) => [
    folder,
    new Map([...folder.growing].map((path) => [path, statSync(folder.locate(path)).size])),
  ]));
}

function transcriptOf(answers: readonly Answer[]): string {
  return answers.map(({ transcript }) => transcript).join("\n");
}

/**
 * Makes the two decisions that Lux9 leaves to its user: it confirms what the status offers to confirm, and deletes the
 * conflict files of folders that are synced both ways. Returns whether there was anything to decide.
 */
async function answerQuestions({ machine, folders, log }: World, status: string): Promise<boolean> {
  const offers = status.matchAll(/lux9 folder (?:confirm (\/[\w./-]*\w)|revert (\S+) .*\bconfirm)/g);
  const waiting = new Set(Array.from(offers, (offer) => offer[1] ?? offer[2]));
  for (const path of waiting) {
    log(`folder confirm ${path}`);
    // The next checkpoint shows whether it has helped.
    await machine.run(["folder", "confirm", path]);
  }
  const conflicts = folders.filter(({ isBackup }) => !isBackup).flatMap((folder) =>
    [...folder.read().keys()].filter((path) => path.includes(".conflict-")).map((path) => folder.locate(path))
  );
  for (const path of conflicts) {
    log(`delete ${path}`);
    rmSync(path, { recursive: true, force: true });
  }
  return waiting.size + conflicts.length > 0;
}

interface Claim {
  /** A restore must have at least this much of each log. */
  readonly sizes: Sizes;
  readonly output: string;
  /** Whether the output must also name the files that the user's ignore rules exclude. This is true for `status`. */
  readonly namesIgnored: boolean;
}

/** Lists how a restore from each vault, as it is now, differs from the disk in ways that the claim does not admit. */
async function restoreProblems(
  { folders }: World,
  restorer: Restorer,
  vaults: readonly Disk[],
  { sizes, output, namesIgnored }: Claim,
): Promise<string[]> {
  function isAdmitted(folder: Folder, { path }: Difference): boolean {
    if (output.includes(`! backup ${folder.path}: not backed up`)) return true;
    // Calling a log unfinished does not excuse the loss of lines that it had before the command.
    if (folder.growing.has(path)) return false;
    return !namesIgnored && folder.ignoredBy.has(basename(path)) || isNamed(path, output, folder);
  }
  const problems: string[] = [];
  for (const copy of vaults.map((vault) => restorer.copyOf(vault))) {
    for (const folder of folders) {
      const { result, files } = await restorer.restore(copy, folder.name);
      if (!result.isSuccess) problems.push(result.transcript);
      for (const difference of differences(folder.read(), files, sizes.get(folder))) {
        if (!isAdmitted(folder, difference)) problems.push(describe(folder, difference));
      }
    }
  }
  return problems;
}

function describe(folder: Folder, { path, problem }: Difference): string {
  return `  ${folder.name}/${path} ${problem}`;
}
