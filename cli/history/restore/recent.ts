import { volumesOf } from "../../../faces/client/control/mod.ts";
import { historyOf } from "../../../faces/client/history/mod.ts";
import type { Files } from "../../../faces/client/files/mod.ts";
import { PACKABLE, SCRATCH, splitGitPath, STATE } from "../../../lib/git_layout.ts";
import { ignoreErrno, joinPath } from "../../../os/mod.ts";
import { foldersOf } from "../../../services/jobs/folders/folder_files.ts";
import { note, print, printJson, printTable, shellWord, visible } from "../../base/output.ts";
import { momentText } from "../../base/text/field_text.ts";
import { pastOf, renameTargets, stepsOf } from "../../../faces/client/restore/mod.ts";

const SHOWN_MAX = 30;

interface Loss {
  readonly time: string;
  readonly change: "removed" | "replaced";
  readonly path: string;
}

/** Lists the files that were removed or replaced lately, newest first. */
export async function listRecent(files: Files, json: boolean | undefined): Promise<void> {
  const all: Loss[] = [];
  for (const { at: [root] } of await volumesOf(files.tree)) {
    if (root !== undefined) {
      all.push(...await ignoreErrno(["ENODATA", "EOPNOTSUPP"], lossesIn(files, root)) ?? []);
    }
  }
  const losses = all.sort((a, b) => b.time.localeCompare(a.time)).slice(0, SHOWN_MAX);
  if (json) printJson(losses);
  else if (losses.length === 0) print("No file was removed or replaced lately");
  else {
    printTable(losses.map(({ time, change, path }) => [momentText(time), change, visible(path)]));
    print("lux9 restore PATH brings one back");
  }
  for (const { folder, state } of await foldersOf(files.tree)) {
    if (state === "held") {
      note(visible(`A large deletion is held back: lux9 folder revert ${shellWord(folder)} undoes it`));
    }
  }
}

async function lossesIn(files: Files, root: string): Promise<Loss[]> {
  const losses: Loss[] = [];
  const seen = new Set<string>();
  const gone = new Set<string>();
  const past = await pastOf(files, root);
  for await (const { time, differences, presentPath } of stepsOf(files.tree, past)) {
    const targets = renameTargets(differences);
    for (const one of differences) {
      const path = joinPath(root, presentPath(one.path));
      const isRemoved = one.kind === "removed" && !targets.has(one.path);
      const isLoss = one.kind === "removed" || one.kind === "changed" && one.what.includes("contents");
      if (seen.has(path) || !isLoss || isGitsOwn(path)) continue;
      seen.add(path);
      // A removed folder stands for its files.
      if (gone.has(joinPath(path, ".."))) {
        gone.add(path);
        continue;
      }
      if (isRemoved === (await files.find(path, { follow: false }) !== undefined)) continue;
      if (isRemoved) gone.add(path);
      else if (await isNew(files, path)) continue;
      if (losses.push({ time, change: isRemoved ? "removed" : "replaced", path }) === SHOWN_MAX) {
        return losses;
      }
    }
  }
  return losses;
}

/** One commit or gc would push the user's files off the list. */
function isGitsOwn(path: string): boolean {
  const rest = splitGitPath(path)?.rest;
  return rest !== undefined &&
    (rest === "index" || [STATE, PACKABLE, SCRATCH].some((names) => names.test(rest)));
}

/** A new file changes too: it is empty at first, and a large one is written in parts. */
async function isNew(files: Files, path: string): Promise<boolean> {
  if ((await files.find(path, { follow: false }))?.type !== "file") return false;
  const history = await ignoreErrno(["ENOENT", "EOPNOTSUPP"], historyOf(files.tree, path));
  return history?.versions.slice(1).every(({ size }) => size === 0) ?? false;
}
