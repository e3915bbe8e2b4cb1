/** Which folders show a volume: one file for each in `HOME/in-place`. */
import { lstatSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { Errno, errnoOf, reasonOf, replaceFileSync } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { placementsFolder } from "../../../node/home/folder.ts";
import { warn } from "../../base/output.ts";

export interface Placement {
  /** The volume's name. */
  readonly name: string;
  /** The volume's id, since another volume may get the name later. */
  readonly volume: string;
  /** An absolute path without symlinks. */
  readonly folder: string;
  /** The inode number of the original folder. */
  readonly inode: string;
  /** `copied`: the volume has all files on disk. `placed`: the original folder is set aside as well. */
  readonly stage: typeof STAGES[number];
  /** The name in the mesh, where the folder was taken up by `lux9 subscribe`. */
  readonly subscribed?: string;
  /** How the volume is to be shared, until it is. A command that finishes the work must not share it more widely. */
  readonly terms?: { readonly with?: string; readonly readOnly?: boolean; readonly require?: string | false };
}

const STAGES = ["copying", "copied", "placed"] as const;

/** Where the original folder goes. */
export function asideOf(folder: string): string {
  return `${folder}.before`;
}

export function inodeOf(path: string): string | undefined {
  return lstatSync(path, { bigint: true, throwIfNoEntry: false })?.ino.toString();
}

/** Whether the volume has taken the folder's place. The rename decides that, also if nothing was written after it. */
export function isCommitted({ stage, folder, inode }: Placement): boolean {
  return stage === "placed" || stage === "copied" && inodeOf(asideOf(folder)) === inode;
}

/** Warns of damaged files, and leaves them out. */
export function readPlacements(home: string): Placement[] {
  return filesIn(placementsFolder(home)).flatMap((path) => {
    try {
      const { name, volume, folder, inode, stage, terms, subscribed } = JSON.parse(
        Deno.readTextFileSync(path),
      );
      const isValid = [name, volume, folder, inode].every((field) => typeof field === "string") &&
        STAGES.includes(stage) && folder.startsWith("/") && path === fileOf(home, name);
      if (isValid) return [{ name, volume, folder, inode, stage, terms, subscribed }];
      warn(`${path} is damaged, so its volume is not mounted`);
    } catch (thrown) {
      warn(`${path} cannot be read, so its volume is not mounted: ${reasonOf(thrown)}`);
    }
    return [];
  });
}

/** Atomic and durable. */
export function writePlacement(home: string, placement: Placement): void {
  replaceFileSync(fileOf(home, placement.name), `${JSON.stringify(placement, null, 2)}\n`);
}

export function markShared(home: string, placement: Placement): void {
  writePlacement(home, { ...placement, stage: "placed", terms: undefined });
}

export function removePlacement(home: string, { name }: Placement): void {
  Deno.removeSync(fileOf(home, name));
  sync(placementsFolder(home));
}

/** Keeps other commands from changing placements. Exit code 1 while one does. */
export function lockPlacements(home: string): Disposable {
  Deno.mkdirSync(placementsFolder(home), { recursive: true });
  sync(home);
  const file = Deno.openSync(join(placementsFolder(home), "lock"), { create: true, write: true });
  if (file.tryLockSync(true)) return file;
  file.close();
  throw new Exit("failed", "Another lux9 command is replacing a folder: try again when it has finished");
}

/** Both paths are in one folder. */
export function renameDurably(source: string, target: string): void {
  Deno.renameSync(source, target);
  sync(dirname(target));
}

function sync(path: string): void {
  using file = Deno.openSync(path);
  file.syncSync();
}

function fileOf(home: string, name: string): string {
  return join(placementsFolder(home), `${name}.json`);
}

function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder).filter((name) => name.endsWith(".json")).sort().map((name) =>
      join(folder, name)
    );
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT) return [];
    throw thrown;
  }
}
