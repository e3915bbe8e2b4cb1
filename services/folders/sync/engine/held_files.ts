/**
 * Keeps files on this node that their user believes to be ignored: those whose rule a rename or another node has ended,
 * and those that Syncthing's rules exclude. A sent file cannot be taken back, so they wait until they are ignored again
 * or confirmed.
 */
import { attempt, type Disk } from "../disk/disk.ts";
import { childOf, split } from "../entry.ts";
import type { IgnoreRules } from "../ignore/ignore_rules.ts";
import { rulesIn, syncthingRulesIn } from "../ignore/rule_files.ts";
import type { SyncthingRules } from "../ignore/syncthing_rules.ts";
import { Unconfirmed } from "../pending/backlog.ts";
import type { BaseIndex, IgnoreHold } from "../bases/base_index.ts";
import { Errno, errnoOf } from "../../../../os/mod.ts";
import { isIgnoredByChance } from "./git/git.ts";
import type { Pass } from "./pass.ts";

const REASONS = {
  "was ignored": "It was ignored until a rename or a change from the volume ended its rule, and is not sent",
  syncthing:
    "A rule in Syncthing's syntax has excluded it, so it is not sent. Lux9 follows .lux9ignore, in git's syntax",
};

/** Throws if a name of the folder that has never been synced must wait for the user. */
export function checkNotHeld(
  { options: { index, direction } }: Pass,
  path: string,
  syncthing: readonly SyncthingRules[],
): void {
  if (direction === "receive-only") return;
  const excluding = ignoreHoldOf(index, path) ? undefined : excludingRules(index, path, syncthing);
  if (excluding?.unreadable !== undefined) {
    throw new Unconfirmed(
      "send ignored",
      `Syncthing's rules in ${excluding.unreadable} cannot be read, and may exclude it: mend or remove ${excluding.file}`,
    );
  }
  // Stored, since other nodes can change these rules too.
  if (excluding) index.setHold(path, "syncthing");
  const hold = ignoreHoldOf(index, path);
  if (hold !== undefined && hold !== "released") throw new Unconfirmed("send ignored", REASONS[hold]);
}

/**
 * Call it before the tree changes the rules of the directory `top`, or moves it to `movedTo`. It durably holds all names below
 * that are ignored now. The next visit ends the holds of those that still are. With `isMoved`, the user has made the move already.
 */
export async function holdIgnored(
  pass: Pass,
  top: string,
  movedTo = top,
  { isMoved = false } = {},
): Promise<void> {
  const { disk, index, only, exclusions } = pass.options;
  let hasHeld = false;
  const onDisk = (path: string) =>
    isMoved && path.length >= top.length ? movedTo + path.slice(top.length) : path;
  function keep(path: string, hold: IgnoreHold): void {
    index.setHold(movedTo + path.slice(top.length), hold);
    hasHeld = true;
  }
  async function visit(
    dir: string,
    rules: IgnoreRules | undefined,
    syncthing: readonly SyncthingRules[],
  ): Promise<void> {
    let names = new Set<string>();
    try {
      names = disk.list(onDisk(dir));
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.EACCES && dir.length > top.length && !index.stamps(dir)) {
        // A directory that was never readable must not block the change for good, so it is held as a whole.
        if (rules !== undefined) keep(dir, "was ignored");
      } else if (errnoOf(thrown) !== Errno.ESTALE) throw thrown;
    }
    // The neighbours of a single linked name have no say.
    if (dir !== "" || only === undefined) {
      rules = rulesIn(disk, dir, names, rules, exclusions, onDisk(dir));
      // Rules that have moved apply at their new place.
      if (onDisk(dir) === dir) syncthing = [...syncthing, ...syncthingRulesIn(disk, dir, names)];
    }
    if (dir.length < top.length) {
      const end = top.indexOf("/", dir.length + 1);
      return await visit(end < 0 ? top : top.slice(0, end), rules, syncthing);
    }
    for (const name of names) {
      await pass.yieldIfDue();
      const path = childOf(dir, name);
      const isDirectory = disk.find(onDisk(path))?.kind === "directory";
      const isIgnored = [rules, exclusions.patterns].some((one) =>
        one?.ignores(path, isDirectory) && !isIgnoredByChance(pass, one, path, isDirectory)
      );
      let hold = isIgnored ? "was ignored" as const : ignoreHoldOf(index, path);
      if (!hold && excludingRules(index, path, syncthing) && !index.stamps(path)) hold = "syncthing";
      if (hold !== undefined && hold !== "released") keep(path, hold);
      else if (isDirectory) await visit(path, rules, syncthing);
    }
  }
  await visit("", undefined, []);
  if (hasHeld) await pass.commit();
}

export function forgetRemovedHolds(disk: Disk, index: BaseIndex): void {
  for (const path of index.holds.keys()) {
    const isSynced = !ignoreHoldOf(index, path) && index.stamps(path) !== undefined;
    if (isSynced || attempt(() => disk.find(path) === undefined)) index.setHold(path, undefined);
  }
}

function ignoreHoldOf(index: BaseIndex, path: string): IgnoreHold | undefined {
  const hold = index.holds.get(path);
  return hold === "was ignored" || hold === "syncthing" || hold === "released" ? hold : undefined;
}

/** The confirmation of a directory covers everything in it. */
function excludingRules(
  index: BaseIndex,
  path: string,
  all: readonly SyncthingRules[],
): SyncthingRules | undefined {
  const found = all.find((rules) => rules.excludes(path));
  for (let above = path; found && above !== ""; above = split(above)[0]) {
    if (index.holds.get(above) === "released") return undefined;
  }
  return found;
}
