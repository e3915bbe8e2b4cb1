import type { Finding } from "../../../faces/client/advice/mod.ts";
import type { FileSample, VolumeHealth } from "../../advice/mod.ts";
import { keptBackCount, unsentChangesProblem } from "../../folders/folder_verdict.ts";
import { ignoredByInnerText } from "../../folders/texts/ignored_by_inner_text.ts";
import { lostFolderCommands } from "../../folders/texts/lost_folder_text.ts";
import type { FolderRow } from "../../folders/settings.ts";
import type { Facts } from "../facts.ts";
import { shownFindings } from "../findings.ts";
import { volumeOfFolder } from "../inventory.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import type { Item, Line } from "../line.ts";
import type { Verdicts } from "../verdicts.ts";

const NAMED_MAX = 10;

/**
 * Names the data of the inventory that no vault of this node has. Only a lost folder, files that another folder's rules keep
 * out, a receive-only folder's changes and a volume's single copy are alarms, the last unless its finding is muted.
 */
export function backupLines(facts: Facts, items: readonly Item[], verdicts: Verdicts): Line[] {
  const { folders = [], unmounted = [] } = facts;
  const line = (name: string, text: string): Line => ({ kind: "backup", name, level: "ok", text });
  // The line of a volume stands for the paths that a synced folder sends to it.
  const withoutBackup = (kind: Item["kind"]) =>
    items.filter((item) => item.kind === kind && item.backup === "none" && !item.through).map(({ name }) =>
      name
    );
  const volumes = withoutBackup("volume");
  return [
    ...facts.health?.volumes.filter(({ name }) => volumes.includes(name)).map((one) =>
      volumeLine(one, facts)
    ) ?? [],
    ...unmounted.filter((name) => volumes.includes(name))
      .map((name) => line(name, "is not mounted, and has no vault")),
    ...lostFolderLines(facts),
    ...folders.flatMap((
      row,
    ) => [...ignoredLines(row, facts), ...exceptionLines(row, facts, items, verdicts)]),
    ...withoutBackup("served-folder")
      .map((name) => line(name, "not backed up: Lux9 only serves this folder, and keeps no copy")),
    ...withoutBackup("server-files").map((name): Line => ({
      ...line(name, "not backed up: a server may write here, and Lux9 keeps no copy"),
      data: "server-files",
    })),
    ...withoutBackup("server-state").map((name): Line => ({
      ...line(`server ${name}`, "not backed up: vaults do not hold a server's state, so export it regularly"),
      data: "server-state",
      command: `${commandOf("server", "export", name, "FILE")} # FILE: in a folder that is backed up`,
    })),
  ];
}

function volumeLine(volume: VolumeHealth, facts: Facts): Line {
  const { folders = [] } = facts;
  const { name, at, otherCopies, cache, outerBackups, leftBy } = volume;
  const finding = shownFindings(facts).find(({ id }) => id === `only-copy:${name}`);
  const inside = folders.filter(({ path }) => at.some((place) => `${path}/`.startsWith(`${place}/`)));
  const state = cache?.vault
    ? otherCopies < 2
      ? `not backed up: ${cache.vault} may have the only copy of its contents`
      : "has a copy elsewhere, but no second vault here"
    : otherCopies === 0
    ? "not backed up: no vault, and no second copy that is known to be complete"
    : finding
    ? "not backed up: no vault, and only one copy is complete"
    : "has a copy elsewhere, but no vault here";
  const holds = inside.length > 0 ? `; it holds ${inside.map(({ folder }) => folder).join(", ")}` : "";
  const rest = outerBackups?.elsewhere.count
    ? `. The backup around ${
      outerBackups.folders.map(({ folder }) => folder).join(", ")
    } lacks the volume's other files: ${sampleText(outerBackups.elsewhere)}`
    : "";
  return {
    kind: "backup",
    name,
    text: state + holds + rest +
      (leftBy ? `; it is left from ${leftBy.folder}, which is no longer synced` : ""),
    ...leftBy && { leftBy: leftBy.folder },
    ...finding && { finding: finding.id },
    level: finding ? "attention" : "ok",
    // A share would publish the volume, and take a further step on another node.
    command: finding && finding.remedy.argv[1] !== "share" ? remedyText(finding) : addVaultCommand(name),
  };
}

/** The files of a synced folder that its backup lacks, also while other changes are on their way. */
function exceptionLines(row: FolderRow, facts: Facts, items: readonly Item[], verdicts: Verdicts): Line[] {
  const { folder, unsynced } = row;
  const { backup = "none" } = items.find(({ kind, name }) => kind === "folder" && name === folder) ?? {};
  if (backup === "none") return [];
  const volume = volumeOfFolder(facts, folder);
  const nested = volume?.outerBackups?.folders.find((one) => one.folder === folder);
  const lines: Line[] = [];
  if (volume && nested?.leftOut.count) {
    const verb = backup === "confirmed" ? "leaves out" : "leaves out, or does not have yet,";
    lines.push({
      kind: "backup",
      name: `some files in ${folder}`,
      level: "ok",
      data: "left-out-files",
      text: `not backed up: the backup of ${nested.outer.folder} has this folder, but ${verb} ${
        sampleText(nested.leftOut)
      }`,
      command: addVaultCommand(volume.name),
    });
  }
  if (nested || keptBackCount(row) === 0) return lines;
  const changes = { kind: "backup", name: `changes in ${folder}`, data: "unsent-changes" } as const;
  const unsent = unsentChangesProblem(row);
  if (unsent) {
    lines.push({
      ...changes,
      level: "attention",
      text: `not backed up: ${unsent.text}`,
      command: unsent.command,
    });
  } else if (verdicts.folders.get(row)?.state.kind === "synced") {
    // Until then, the folder also lists the busy files, which are only waiting for their turn.
    const paths = unsynced.first.slice(0, NAMED_MAX).map(({ path }) => path);
    lines.push({
      ...changes,
      level: "ok",
      text: `not backed up: this folder does not send ${sampleText({ count: unsynced.count, paths })}`,
      command: commandOf("folder", "ls", folder),
    });
  }
  return lines;
}

function sampleText({ count, paths }: FileSample): string {
  return paths.toSorted().join(", ") + (count > paths.length ? ` and ${count - paths.length} more` : "");
}

export function addVaultCommand(volume: string): string {
  return `${commandOf("vault", "add", volume, "DIR")} # ${DIR_HINT}`;
}

/** The folders whose backups get no more changes. Nothing else would notice, since their volumes and vaults agree. */
function lostFolderLines({ vaults = [] }: Facts): Line[] {
  const lost = new Map(vaults.flatMap(({ lostFolders = [] }) => lostFolders).map((one) => [one.folder, one]));
  return Array.from(lost.values(), (one) => {
    const { mend, retire } = lostFolderCommands(one);
    return {
      kind: "backup",
      name: one.folder,
      level: "attention",
      data: "lost-folder",
      text: `not backed up any more: it no longer sends its changes to ${one.path}. ` +
        `Accept that with ${retire}, or continue the backup with this command`,
      command: mend,
    };
  });
}

/** The files that a backup folder lacks only because of the ignore rules of a synced folder in it. */
function ignoredLines(
  { folder, path, ignoredByInner = [] }: FolderRow,
  { health, vaults = [] }: Facts,
): Line[] {
  if (ignoredByInner.length === 0) return [];
  const volumes = health?.volumes.filter(({ at }) => at.some((place) => `${path}/`.startsWith(`${place}/`)));
  const row = vaults.find(({ volume, sameAs }) => !sameAs && volumes?.some(({ name }) => name === volume));
  // Without a vault, the line of its volume names the whole folder.
  if (row === undefined) return [];
  return ignoredByInner.map((names) => {
    const { text, command } = ignoredByInnerText(folder, row.vault, names);
    return {
      kind: "backup",
      name: `ignored files in ${folder}/${names.dir}`,
      level: "attention",
      data: "ignored-files",
      text: `not backed up: ${text}. Leave them out with --exclude, or include them with this command`,
      command,
    };
  });
}

const DIR_HINT = "DIR: a folder on another disk";

/** A finding's command as one line for a shell. */
export function remedyText({ remedy: { argv, command, on } }: Finding): string {
  if (on) return `${command} # on ${on}`;
  return argv[1] === "vault" && argv.includes("DIR") ? `${command} # ${DIR_HINT}` : command;
}
