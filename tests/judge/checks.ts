/** The promises that the judge holds Lux9 to. Each check throws a `Fault` if one is broken. */
import { existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Difference, differences, isNamed, readTree } from "./compare.ts";
import type { Folder } from "./folder.ts";
import { Fault, type Result } from "./machine.ts";
import type { World } from "./world.ts";

/** The pauses between attempts to get a green status. They grow, because every attempt costs processor time. */
const RETRY_SECONDS = [3, 3, 15, 45];

/** What Lux9 says about the backups. */
interface Report {
  readonly sync: Result;
  readonly status: Result;
  /** The size of each growing file before `vault sync` began. */
  readonly sizes: ReadonlyMap<Folder, ReadonlyMap<string, number>>;
}

/** After the trouble has ended, the status must become green, and be right. The user only answers Lux9's questions. */
export async function checkRecovery(world: World): Promise<void> {
  let report = await askForReport(world);
  for (const [attempt, seconds] of RETRY_SECONDS.entries()) {
    if (isGreen(report)) break;
    checkUnchanged(world);
    // The first report may still be about the trouble, and offer to fill a folder whose disk has just come back.
    if (attempt > 0) await answerQuestions(world, report.status.output);
    await sleep(seconds * 1000);
    report = await askForReport(world);
  }
  if (!isGreen(report)) {
    throw new Fault(`The trouble has ended, but the status does not become green:\n${transcriptOf(report)}`);
  }
  checkUnchanged(world);
  await checkRestores(world, report);
  // Lux9 may write to a folder that is synced both ways, so the next edits start from what is there.
  for (const folder of world.folders) if (!folder.isBackup) folder.written = folder.read();
}

/** During trouble, Lux9 may report failure. If it reports success, that must be true. */
export async function checkIfGreen(world: World): Promise<void> {
  const report = await askForReport(world);
  checkUnchanged(world);
  if (isGreen(report)) await checkRestores(world, report);
}

/** A growing file must be backed up too. The status may say that changes are on their way, since they always are. */
export async function checkWhileBusy(world: World): Promise<void> {
  let report = await askForReport(world);
  if (!report.sync.isSuccess && await answerQuestions(world, report.status.output)) {
    report = await askForReport(world);
  }
  if (!report.sync.isSuccess) {
    throw new Fault(`The backup fails while a file grows:\n${transcriptOf(report)}`);
  }
  await checkRestores(world, report);
}

/** Lux9 must change nothing in a backup folder, since the judge never asks it to. */
export function checkUnchanged({ folders }: World): void {
  const changes = folders.filter(({ isBackup }) => isBackup).flatMap((folder) =>
    differences(folder.written, folder.read()).map((difference) => describe(folder, difference))
  );
  if (changes.length > 0) {
    throw new Fault(`Lux9 changed a backup folder. On the disk:\n${changes.join("\n")}`);
  }
}

async function askForReport({ machine, folders, log }: World): Promise<Report> {
  const sizes = new Map(folders.map((folder) => [
    folder,
    new Map([...folder.growing].map((path) => [path, statSync(folder.locate(path)).size])),
  ]));
  const sync = await machine.run(["vault", "sync"]);
  const status = await machine.run(["status", "--check"]);
  const outcome = ({ isSuccess }: Result) => isSuccess ? "succeeds" : "fails";
  log(`checkpoint: vault sync ${outcome(sync)}, status --check ${outcome(status)}`);
  return { sync, status, sizes };
}

function isGreen({ sync, status }: Report): boolean {
  return sync.isSuccess && status.isSuccess;
}

function transcriptOf({ sync, status }: Report): string {
  return `${sync.transcript}\n${status.transcript}`;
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
    // The next report shows whether it has helped.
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

/** Restores each folder as on a new machine, which has only the vault and the paper key, and compares it with the disk. */
async function checkRestores({ machine, folders, log }: World, report: Report): Promise<void> {
  const output = `${report.sync.output}\n${report.status.output}`;
  const problems: string[] = [];
  for (const folder of folders) {
    const scratch = mkdtempSync(join(machine.scratch, "restore-"));
    const target = join(scratch, "files");
    const restore = await machine.run(
      [
        "vault",
        "restore",
        folder.name,
        machine.vaultDisk.location,
        "--key",
        machine.paperKeyFile,
        "--to",
        target,
      ],
      join(scratch, "node"),
    );
    if (!restore.isSuccess) problems.push(restore.transcript);
    const restored = existsSync(target) ? readTree(target) : new Map();
    for (const difference of differences(folder.read(), restored, report.sizes.get(folder))) {
      if (isNamed(difference.path, output, folder)) log(`named by Lux9:${describe(folder, difference)}`);
      else problems.push(describe(folder, difference));
    }
    rmSync(scratch, { recursive: true });
  }
  if (problems.length === 0) return;
  throw new Fault([
    "Lux9 reported success, but the restore differs from the disk. In the restore:",
    ...problems,
    transcriptOf(report),
  ].join("\n"));
}

function describe(folder: Folder, { path, problem }: Difference): string {
  return `  ${folder.name}/${path} ${problem}`;
}
