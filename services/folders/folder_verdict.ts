/** Judges a synced folder. The status, notifications and `lux9 vault sync` all present this result. */
import { dirname } from "node:path";
import { folderGap, type Gap, STALL_MS, type StandingProblem, type Verdict } from "../../lib/stages/mod.ts";
import { escapeGlob } from "../../lib/text/glob.ts";
import { commandOf } from "../../lib/text/lux9_command.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { isWithin } from "../../os/mod.ts";
import type { FolderRow } from "./settings.ts";
import { ignoredByInnerText } from "./texts/ignored_by_inner_text.ts";

export type FolderState =
  | { readonly kind: "unknown"; readonly reason: string }
  /** It has passed on every change that it has noticed. */
  | { readonly kind: "synced" }
  | { readonly kind: "syncing" }
  /** Waiting will not bring it in sync. */
  | { readonly kind: "stuck"; readonly gap: Gap };

/** A later look at the folder's progress, which its row does not have. No gap means that it had caught up. */
export interface Measurement {
  readonly gap?: Gap;
}

const PATHS_SHOWN_MAX = 10;

const STALLED = `it has made no progress for more than ${STALL_MS / 1000} s. ` +
  "Check its disk, and the nodes or vaults that have its contents";

export function judgeFolder(row: FolderRow, measured?: Measurement): Verdict<FolderState> {
  return { state: stateOf(row, measured), problems: folderProblems(row) };
}

function stateOf(row: FolderRow, measured: Measurement | undefined): FolderState {
  const gap = folderGap(row) ?? measured?.gap;
  if (gap && gap.state !== "behind" && gap.state !== "unknown") return { kind: "stuck", gap };
  if (row.isStalled) {
    return { kind: "stuck", gap: { stage: "folder", name: row.folder, state: "failing", reason: STALLED } };
  }
  if (gap?.state === "unknown") return { kind: "unknown", reason: gap.reason ?? "it does not answer" };
  // Before the first scan has ended, the row may lack problems.
  if (gap || row.isStarting) return { kind: "syncing" };
  if (measured || row.state === "synced") return { kind: "synced" };
  if (row.state === "syncing") return { kind: "syncing" };
  return { kind: "unknown", reason: row.reason ?? "its progress could not be measured" };
}

export function folderProblems(row: FolderRow): StandingProblem[] {
  const { folder, skippedMounts, linkedFolders, redirectedPaths = [], missedExclusions } = row;
  const problems: StandingProblem[] = [];
  // Beside a failure, the question is the reason of the folder's state.
  if (row.unconfirmed && row.reason && row.state === "incomplete" && row.failures === 0) {
    problems.push({
      kind: "unconfirmed",
      text: row.reason,
      command: commandOf("folder", "ls", folder),
      // Until the user accepts another node's ignore rules, the backup only has more files.
      failsSync: row.question !== "accept rules",
    });
  }
  if (skippedMounts) {
    const rules = skippedMounts.map((mount) => `/${escapeGlob(mount)}`).join(", ");
    problems.push({
      kind: "skipped-mount",
      text:
        `leaves out the files in ${
          skippedMounts.join(", ")
        }, where another file system or subvolume begins. ` +
        `To accept that, add to ${folder}/.lux9ignore a line for each: ${rules}`,
      failsSync: true,
    });
  }
  if (linkedFolders) problems.push(linkProblem(folder, linkedFolders));
  for (const { path, target } of redirectedPaths) {
    problems.push({
      kind: "redirected-path",
      text: `was backed up as ${path}, but that now leads to ${target}, which has no backup. ` +
        `Accept that with ${commandOf("vault", "add", folder, "VAULT")}, or back it up with this command`,
      command: commandOf("vault", "add", path, "VAULT"),
      failsSync: true,
    });
  }
  for (const names of row.ignoredByInner ?? []) {
    const { text, command } = ignoredByInnerText(folder, "VAULT", names);
    problems.push({
      kind: "inner-rules",
      text: `${text}. Leave them out with --exclude, or include them with ${command}`,
      command,
      failsSync: true,
    });
  }
  if (missedExclusions) {
    const paths = missedExclusions.map((pattern) => folder + pattern);
    const options = paths.map((path) => `--exclude ${shellWord(path)}`).join(" ");
    problems.push({
      kind: "missed-exclusion",
      text:
        `backs up ${
          paths.join(", ")
        }, although you have excluded that: in a pattern, brackets are wildcards. ` +
        `To leave it out, run ${commandOf("vault", "add", folder)} VAULT ${options}`,
      failsSync: false,
    });
  }
  return problems;
}

/** The changes in a folder that it does not send to its volume. */
export function keptBackCount({ direction, unsynced, specialFiles = 0 }: FolderRow): number {
  return direction === "send-only" ? 0 : unsynced.count - specialFiles;
}

/** The changes of a receive-only folder. They are a problem only for a vault of its volume, which cannot restore them. */
export function unsentChangesProblem(row: FolderRow): StandingProblem | undefined {
  const { folder, path, direction, unsynced } = row;
  if (direction !== "receive-only" || keptBackCount(row) === 0) return undefined;
  const paths = unsynced.first.slice(0, PATHS_SHOWN_MAX).map((note) => note.path).sort();
  const more = unsynced.count > paths.length ? ` and ${unsynced.count - paths.length} more` : "";
  const command = commandOf("folder", "add", folder, path, "--no-receive-only");
  return {
    kind: "unsent-changes",
    text: `this receive-only folder does not send ${paths.join(", ")}${more}. Undo edits with ${
      commandOf("folder", "revert", folder)
    } and move new files out, or back up a folder around it, or let it sync both ways`,
    command,
    failsSync: true,
  };
}

function linkProblem(folder: string, links: NonNullable<FolderRow["linkedFolders"]>): StandingProblem {
  const shown = links.slice(0, PATHS_SHOWN_MAX);
  const names = shown.map(({ path, target }) => `${path} (${target})`).join(", ");
  const more = links.length > shown.length ? ` and ${links.length - shown.length} more` : "";
  const rules = shown.map(({ path }) => `/${escapeGlob(path)}`).join(", ");
  return {
    kind: "linked-folder",
    text:
      `has symlinks to files or folders that have no backup: ${names}${more}. Back up the folders that hold them. ` +
      `Or to accept that, add to ${folder}/.lux9ignore a line for each: ${rules}`,
    command: commandOf("vault", "add", folderToBackUp(folder, links), "VAULT"),
    failsSync: true,
  };
}

/** Linked dotfiles lead into many directories of one checkout. A directory such as /mnt, or one around `folder`, would be too much. */
function folderToBackUp(folder: string, links: NonNullable<FolderRow["linkedFolders"]>): string {
  const [first, ...others] = links.map(({ target, isFile }) => isFile ? dirname(target) : target);
  for (let dir = first; dir.lastIndexOf("/") > 0 && !isWithin(folder, dir); dir = dirname(dir)) {
    if (others.every((other) => isWithin(other, dir))) return dir;
  }
  return first;
}
