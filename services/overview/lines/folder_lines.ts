import { ownVersionsText } from "../../folders/texts/own_versions_text.ts";
import type { Verdict } from "../../../lib/stages/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { counted } from "../../../lib/text/counted.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import type { FolderState } from "../../folders/folder_verdict.ts";
import type { FolderRow } from "../../folders/settings.ts";
import type { Facts } from "../facts.ts";
import { volumeOfFolder } from "../inventory.ts";
import { type Line, stateText } from "../line.ts";
import { subjectLines } from "./subject_lines.ts";

const SHOWN_PATTERNS_MAX = 5;

type Wording = Pick<Line, "level" | "text" | "command" | "progress" | "isKeepingUp">;

/** Puts the verdict on a synced folder into words. */
export function folderLines(
  row: FolderRow,
  { state, problems: all }: Verdict<FolderState>,
  facts: Facts,
  now: Date,
): Line[] {
  // The rules of an inner folder have a line among the backups, since they matter only with a vault.
  const problems = all.filter(({ kind }) => kind !== "inner-rules");
  const wording = wordingOf(row, state);
  const more = state.kind === "stuck" ? retirementText(row, facts) : leftOutText(row, facts);
  const otherwise = state.kind === "synced" && problems.length > 0 ? "otherwise " : "";
  const line: Line = {
    kind: "folder",
    name: row.folder,
    finding: folderFinding(row.folder, facts),
    ...wording,
    text: otherwise + wording.text + more,
    ...state.kind !== "synced" && { isBehind: true },
    ...state.kind === "synced" && problems.length === 0 && { succeeded: row.scannedAt ?? now.toISOString() },
    ...row.scannedAt && { scannedAt: row.scannedAt },
    folder: {
      path: row.path,
      state: row.state,
      held: heldCount(row),
      isOneWay: row.direction !== "both",
      ...row.isContinuing && { isContinuing: true },
      ...row.question === "send deleted" &&
        { oldFiles: row.unconfirmed, isSendOnly: row.direction === "send-only" },
      ...row.canRefill && { canRefill: true },
      ownVersions: ownVersionsText(row),
    },
  };
  return subjectLines(line, problems, { namesMore: more !== "" });
}

/** The id of the finding that a folder has while it is stuck. */
export function folderFinding(folder: string, facts: Facts): string {
  return `not-synced:${volumeOfFolder(facts, folder)?.name ?? ""}:${folder}`;
}

function wordingOf(row: FolderRow, state: FolderState): Wording {
  const { folder, path, files, bytes } = row;
  const size = `${counted(files, "file")} (${bytesText(bytes)})`;
  const scan = commandOf("folder", "scan", folder);
  const warning = row.ignoreWarning ? `. ${row.ignoreWarning}` : "";
  switch (state.kind) {
    case "unknown":
      return { level: "unknown", text: `unknown: ${state.reason}`, command: scan };
    case "stuck":
      return { level: "attention", ...decisionOf(row) ?? { text: stateText(state.gap), command: scan } };
    case "syncing": {
      const unfinished = row.unfinished
        ? `; unfinished in the backup, as a program keeps rewriting: ${row.unfinished.join(", ")}`
        : "";
      return {
        level: "working",
        text: `syncing, ${size} so far${unfinished}${warning}`,
        progress: { bytes },
        isKeepingUp: !row.isStarting,
      };
    }
    case "synced": {
      const doubt = row.lacksChangeTimes
        ? `, judging by sizes and modification times: ${scan} compares the contents`
        : "";
      const asOf = row.scannedAt ? " as of its last scan" : "";
      const thin = row.thin ? "thin, " : "";
      return {
        level: "ok",
        text: `in sync with ${path}${asOf}, ${thin}${size}${doubt}${unsyncedText(row)}${warning}`,
      };
    }
  }
}

/** For a folder that waits for the user. */
function decisionOf(row: FolderRow): Pick<Line, "text" | "command"> | undefined {
  const { folder, path, state, reason, deletions } = row;
  if (state === "paused") return { text: "paused", command: commandOf("folder", "resume", folder) };
  if (row.unconfirmed && reason) return { text: reason, command: commandOf("folder", "ls", folder) };
  if (row.isContinuing && reason) return { text: reason };
  if (heldCount(row) === 0) return undefined;
  // `deletions` counts by the side that still has the files.
  const sides = [deletions.tree > 0 && "this folder", deletions.folder > 0 && path].filter(Boolean);
  return {
    text: `holds the deletion of ${counted(heldCount(row), "file")}, removed in ${sides.join(" or in ")}`,
    command: `${commandOf("folder", "revert", folder)} # or confirm, to delete them`,
  };
}

function heldCount({ state, deletions }: FolderRow): number {
  return state === "held" ? deletions.folder + deletions.tree : 0;
}

function unsyncedText({ direction, unsynced, specialFiles = 0 }: FolderRow): string {
  const changes = unsynced.count - specialFiles;
  const cause = direction === "both" ? "has not synced" : `${direction} keeps back`;
  return (changes > 0 ? `; ${cause} ${counted(changes, "change")}` : "") +
    (specialFiles > 0
      ? `; leaves out ${counted(specialFiles, "special file")} (sockets, fifos or devices)`
      : "");
}

/** Names what a restore of this folder would lack because of the user's own rules. */
function leftOutText({ folder, ignored, backup }: FolderRow, facts: Facts): string {
  if (!hasVault(facts, folder)) return "";
  const patterns = backup?.exclude ?? [];
  const listOf = (names: readonly string[], hasMore: boolean): string =>
    names.join(", ") + (hasMore ? " and more" : "");
  const parts = [
    ignored && `; .lux9ignore leaves out ${listOf(ignored.paths, ignored.hasMore)}`,
    patterns.length > 0 &&
    `; excludes ${listOf(patterns.slice(0, SHOWN_PATTERNS_MAX), patterns.length > SHOWN_PATTERNS_MAX)}`,
    backup?.excludeCaches && "; excludes caches",
  ];
  return parts.filter(Boolean).join("");
}

function hasVault(facts: Facts, folder: string): boolean {
  const volume = volumeOfFolder(facts, folder)?.name;
  return facts.vaults?.some((row) => row.volume === volume) ?? false;
}

/** A folder whose directory is gone has lost its backup too. Its reason says how to mend that, and this how to accept it. */
function retirementText({ folder, state, direction, thin }: FolderRow, facts: Facts): string {
  if (state !== "missing" || direction === "receive-only" || !hasVault(facts, folder)) return "";
  const remove = commandOf("folder", "rm", folder, ...thin ? ["--forget"] : []);
  return `. If it is gone for good, end its backup with ${remove} && ${
    commandOf("folder", "retire", folder)
  }`;
}
