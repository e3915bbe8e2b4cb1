import { folderGap, type Gap, gapText, vaultGap } from "../../lib/stages/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { counted } from "../../lib/text/counted.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { escapeGlob } from "../../lib/text/glob.ts";
import { massDeletionText } from "../folders/mass_deletion_text.ts";
import type { FolderRow } from "../folders/settings.ts";
import { shortenedText } from "../volumes/shortened_text.ts";
import { undoneEditReports } from "../folders/undone_edit_text.ts";
import type { VaultRow } from "../vaults/mod.ts";
import { backupLines, remedyText } from "./backup_lines.ts";
import type { Facts } from "./facts.ts";
import {
  commandOf,
  type Item,
  type Level,
  levelBehind,
  levelOf,
  type Line,
  type Overview,
  vaultLineName,
  worst,
} from "./line.ts";
import { hasAllChanges, inventoryOf, lacksChanges, volumeOfFolder } from "./inventory.ts";
import { meshLines } from "./mesh_lines.ts";
import { cacheLines } from "./cache_lines.ts";
import { withoutConsequences } from "./problems.ts";
import { membershipLines, shareLines } from "./membership_lines.ts";

const INCIDENT_MS = 7 * 86_400_000;
const SHOWN_PATTERNS_MAX = 5;

const OUTDATED: Line = {
  kind: "check",
  name: "this node",
  level: "unknown",
  command: "lux9 down && lux9 up --detach",
  text: "runs an older version, which cannot confirm that changes have arrived, and lists no public links",
};

/** The one place that decides what is safe. Commands, the web UI, metrics and notifications present its result. */
export function overviewOf(facts: Facts, now: Date = new Date()): Overview {
  const { health, folders = [], vaults = [], links = [], mesh } = facts;
  const gaps = health?.volumes.flatMap(({ gaps = [] }) => gaps).filter(({ stage }) => stage === "folder") ??
    [];
  const vaultLines = vaults.map((row) => vaultLine(row, facts, now));
  const sound = vaults.filter((row, i) => hasAllChanges(row) && vaultLines[i].level === "ok");
  const items = inventoryOf(facts, sound);
  const backups = backupLines(facts, items);
  const stages = [
    ...folders.map((row) => {
      const line = folderLine(row, gaps.find(({ name }) => name === row.folder));
      return {
        ...line,
        text: line.text + (line.level === "attention" ? retirementText(row, facts) : leftOutText(row, facts)),
        succeeded: line.level === "ok" ? row.scannedAt ?? now.toISOString() : undefined,
      };
    }),
    // The files of `lux9 link` have no row.
    ...gaps.filter(({ name }) => !folders.some(({ folder }) => folder === name)).map((gap): Line => (
      {
        kind: "folder",
        name: gap.name!,
        level: levelOf(gap),
        text: gap.reason ?? gap.state,
        command: commandOf("folder", "scan", gap.name!),
      }
    )),
    ...(health?.volumes ?? []).filter(({ hasStuckWrites }) => hasStuckWrites).map(({ name }): Line => ({
      kind: "volume",
      name,
      level: "attention",
      text: "cannot record writes to damaged or missing contents, so no copy or vault gets them",
      command: commandOf("volume", "verify", name),
    })),
    ...cacheLines(facts),
    ...mesh
      ? meshLines(mesh, sound.map(({ volume }) => volume), now, vaults.map(({ volume }) => volume))
      : [],
    ...vaultLines,
  ].map((line): Line =>
    facts.isOutdated && line.level === "ok"
      ? {
        ...line,
        level: "unknown",
        text: line.isAway ? "away" : "reports no problem",
        succeeded: undefined,
      }
      : { ...line, succeeded: line.succeeded ?? facts.succeeded?.get(line.name) }
  );
  const all = [
    ...stages,
    ...backups,
    ...links.map(({ id, path, expires, isMissing }): Line => (
      {
        kind: "link",
        name: path,
        level: "ok",
        text: `public until ${expires.slice(0, 10)}${isMissing ? ", but nothing is at this path now" : ""}`,
        command: commandOf("share-link", "revoke", id),
      }
    )),
    ...waitingLines(facts),
    ...warningLines(facts),
    ...shareLines(facts),
    ...mesh ? membershipLines(mesh) : [],
    ...findingLines(facts, backups),
    ...facts.failures,
    ...facts.isOutdated ? [OUTDATED] : [],
  ];
  const lines = withoutConsequences(all, facts);
  const level = worst(lines.map(({ level }) => level));
  const verdict = level === "ok" && stages.length === 0
    ? "Nothing is synced or backed up yet"
    : verdictOf(level, lines, items, facts);
  const warnings = lines.filter(({ isWarning }) => isWarning).length;
  return {
    level,
    verdict: warnings > 0 ? `${verdict} (${counted(warnings, "warning")})` : verdict,
    lines,
    items,
  };
}

function warningLines({ status, advice, health, folders = [] }: Facts): Line[] {
  const lines: Line[] = [];
  const warning = { kind: "check", level: "ok", isWarning: true } as const;
  const isUpdateExplained = [...advice?.findings ?? [], ...advice?.muted ?? []].some(({ id, severity }) =>
    id === "lost-quorum" || id === "unapplied-edits" ||
    id === "metadata-expiring:release" && severity === "urgent"
  );
  if (status?.update && !isUpdateExplained) lines.push({ ...warning, name: "update", text: status.update });
  for (const row of folders) {
    const text = massDeletionText(row);
    if (text) lines.push({ ...warning, name: `deletion in ${row.folder}`, text });
    for (const { file, ...report } of undoneEditReports(row)) {
      lines.push({ ...warning, name: `overwritten edit of ${file}`, ...report });
    }
  }
  for (const { name, historyShortened } of health?.volumes ?? []) {
    if (!historyShortened) continue;
    const command = `${commandOf("volume", "retention", name)} --size SIZE # a larger limit keeps more`;
    lines.push({ ...warning, name: `history of ${name}`, text: shortenedText(historyShortened), command });
  }
  if (status?.serverNotice) lines.push({ ...warning, name: "documents", text: status.serverNotice });
  if (status?.kvNotice) lines.push({ ...warning, name: "kv", text: status.kvNotice });
  for (const { file, path, text } of status?.refusedSaves ?? []) {
    const command = `${commandOf("cat", path)} # removing that file ends this warning`;
    lines.push({ ...warning, name: file, text, command });
  }
  const undone = status?.agreedConflicts?.filter(({ isOwn }) => isOwn) ?? [];
  if (undone.length > 0) {
    const text = `has ${counted(undone.length, "conflict")}: another node was first, ` +
      `and this node's text was moved to ${undone[0].path}`;
    lines.push({ ...warning, name: "/agreed", text, command: "lux9 conflicts ls" });
  }
  if (status?.linkTrouble) {
    lines.push({ ...warning, name: "dotfiles", text: status.linkTrouble, command: "lux9 link ls" });
  }
  if (status?.outboundTrouble) {
    lines.push({ ...warning, name: "outbound", text: status.outboundTrouble, command: "lux9 apply" });
  }
  if (status?.notifyTrouble) {
    lines.push({ ...warning, name: "notify", text: status.notifyTrouble, command: "lux9 notify test" });
  }
  return lines;
}

/** A laptop is often away from its network, and no data is at risk then. So these lines do not fail `status --check`. */
function waitingLines({ status }: Facts): Line[] {
  const texts = {
    "9P listener": status?.listenWaiting && `not yet on ${status.listenWaiting}`,
    "HTTP listener": status?.httpWaiting && `not yet on ${status.httpWaiting}`,
    "mounts": status?.mountWaiting,
  };
  return Object.entries(texts).flatMap(([name, text]) =>
    text ? [{ kind: "check", name, level: "ok", text }] : []
  );
}

function verdictOf(
  level: Level,
  lines: readonly Line[],
  items: readonly Item[],
  { vaults = [] }: Facts,
): string {
  const bare = lines.filter(({ kind }) => kind === "backup");
  const namesOf = (some: readonly { name: string }[]) => some.map(({ name }) => name).join(", ");
  if (level === "working") return "Changes are on their way";
  if (level === "unknown") return "Not everything is confirmed";
  if (level === "attention") {
    const count = lines.filter((line) => line.level === level && !line.isConsequence).length;
    const single = bare.filter((line) => line.level === level);
    const verdict = `${counted(count, "thing")} ${count === 1 ? "needs" : "need"} attention`;
    return single.length === 0
      ? verdict
      : `${verdict}${count > single.length ? ". Among them" : ""}: ${namesOf(single)} ${
        single.length === 1 ? "is" : "are"
      } not backed up`;
  }
  // A node that is away may have changes of its own.
  const state = lines.some(({ isAway }) => isAway) ? "sent" : "in sync";
  // Such data is in no volume, so it is not in sync with anything either.
  const all = bare.some(({ data }) => data) ? `Changes are ${state}` : `All is ${state}`;
  const asOf = lines.some(({ scannedAt }) => scannedAt) ? " as of the last scan" : "";
  if (bare.length > 0) return `${all}${asOf}, but this node makes no backup of ${namesOf(bare)}`;
  if (vaults.length === 0) return `${all}${asOf}, but this node makes no backup`;
  const unproven = items.filter(({ evidence, except = [] }) =>
    !evidence || except.some((part) => part !== "local-folders")
  );
  if (unproven.length > 0) {
    return `${all}${asOf}, but no complete backup of ${namesOf(unproven)} is confirmed`;
  }
  return `${all} and backed up${asOf}${
    items.some(({ except }) => except) ? ", except for local folders" : ""
  }`;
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

function folderLine(row: FolderRow, measured: Gap | undefined): Line {
  const { folder: name, path, state, files, bytes, deletions } = row;
  const gap = folderGap(row) ?? measured;
  const level = gap ? levelOf(gap) : "ok";
  const held = state === "held" ? deletions.folder + deletions.tree : 0;
  const line = {
    kind: "folder",
    name,
    level,
    ...gap && { isBehind: true },
    ...row.scannedAt && { scannedAt: row.scannedAt },
    folder: {
      path,
      state,
      held,
      isOneWay: row.direction !== "both",
      ...row.isContinuing && { isContinuing: true },
      ...row.canRefill && { canRefill: true },
    },
  } as const;
  const size = `${counted(files, "file")} (${bytesText(bytes)})`;
  if (row.unconfirmed && row.reason && level !== "working") {
    return {
      ...line,
      level: "attention",
      text: row.reason,
      command: commandOf("folder", "ls", name),
      isSent: !gap,
    };
  }
  if (!gap && row.skippedMounts) {
    return {
      ...line,
      level: "attention",
      text:
        `leaves out the files in ${
          row.skippedMounts.join(", ")
        }, where another file system or subvolume begins. ` +
        `To accept that, add to ${name}/.lux9ignore a line for each: ${
          row.skippedMounts.map((mount) => `/${escapeGlob(mount)}`).join(", ")
        }`,
      isSent: true,
    };
  }
  if (!gap && row.missedExclusions) {
    const paths = row.missedExclusions.map((pattern) => name + pattern);
    const options = paths.map((one) => `--exclude ${shellWord(one)}`).join(" ");
    return {
      ...line,
      level: "attention",
      text:
        `backs up ${
          paths.join(", ")
        }, although you have excluded that: in a pattern, brackets are wildcards. ` +
        `To leave it out, run ${commandOf("vault", "add", name)} VAULT ${options}`,
      isSent: true,
    };
  }
  if (!gap) {
    const doubt = row.lacksChangeTimes
      ? `, judging by sizes and modification times: ${
        commandOf("folder", "scan", name)
      } compares the contents`
      : "";
    const warning = row.ignoreWarning ? `. ${row.ignoreWarning}` : "";
    const asOf = row.scannedAt ? " as of its last scan" : "";
    return {
      ...line,
      text: `in sync with ${path}${asOf}, ${row.thin ? "thin, " : ""}${size}${doubt}${
        unsyncedText(row)
      }${warning}`,
    };
  }
  if (level === "working") {
    const unfinished = row.unfinished
      ? `; unfinished in the backup, as a program keeps rewriting: ${row.unfinished.join(", ")}`
      : "";
    return { ...line, text: `syncing, ${size} so far${unfinished}`, progress: { bytes } };
  }
  if (state === "paused") return { ...line, text: "paused", command: commandOf("folder", "resume", name) };
  if (row.isContinuing && row.reason) return { ...line, text: row.reason };
  if (held > 0) {
    // `deletions` counts by the side that still has the files.
    const sides = [deletions.tree > 0 && "this folder", deletions.folder > 0 && path].filter(Boolean);
    const text = `holds the deletion of ${counted(held, "file")}, removed in ${sides.join(" or in ")}`;
    return { ...line, text, command: `${commandOf("folder", "revert", name)} # or confirm, to delete them` };
  }
  return { ...line, text: stateText(gap), command: commandOf("folder", "scan", name) };
}

function unsyncedText({ direction, unsynced, specialFiles = 0 }: FolderRow): string {
  const changes = unsynced.count - specialFiles;
  const cause = direction === "both" ? "has not synced" : `${direction} keeps back`;
  return (changes > 0 ? `; ${cause} ${counted(changes, "change")}` : "") +
    (specialFiles > 0
      ? `; leaves out ${counted(specialFiles, "special file")} (sockets, fifos or devices)`
      : "");
}

function vaultLine(row: VaultRow, { health, mesh }: Facts, now: Date): Line {
  const { volume, vault, state, reason, time, bytes, incident, gaps = [] } = row;
  // The vault's time also advances with an update that stores names without their contents.
  const isPartial = state === "failed" &&
    mesh?.volumes.some(({ here }) => here?.name === volume && here.missing?.files);
  const twoWay = commandOf("vault", "add", volume, vault, "--two-way");
  const oneWay = row.isOneWay ? `. To let another machine sync through it: ${twoWay}` : "";
  const line = (level: Level, text: string): Line => ({
    kind: "vault",
    name: vaultLineName(row),
    level,
    text: level === "ok" ? text + oneWay : text,
    succeeded: isPartial ? undefined : time,
    ...lacksChanges(row) && { isBehind: true },
    ...level !== "ok" && { command: commandOf("vault", "sync", volume) },
    ...level === "working" && { progress: { bytes: bytes ?? 0 } },
  });
  if (row.sameAs) return { ...line("attention", reason!), command: commandOf("vault", "rm", volume, vault) };
  if (row.isGone) {
    const text = row.takesEvicted
      ? `${state}, so evicted contents cannot be read from it. ${reason}`
      : reason!;
    return { ...line("attention", text), command: commandOf("vault", "add", volume, vault) };
  }
  const own = vaultGap({ ...row, hasChanges: row.hasChanges || time === undefined });
  if (own && own.state !== "behind") {
    return line(levelOf(own), [stateText(own), row.warning].filter(Boolean).join(". "));
  }
  if (gaps.length > 0) {
    return line(
      worst(gaps.map(levelBehind)),
      `may lack changes, as ${gapText({ ...gaps[0], reason: undefined })}`,
    );
  }
  if (own || state === "behind") {
    return line("working", bytes ? `backing up, ${bytesText(bytes)} so far` : "lacks the latest changes");
  }
  if (row.risks) {
    const text = ["has the latest changes", ...row.risks.map(({ text }) => text)].join(". ");
    return { ...line("attention", text), isSent: true, command: row.risks[0].command };
  }
  const measured = health?.volumes.find(({ name }) => name === volume);
  // A bounded copy passes absent contents on, and its update fails if it cannot.
  if (
    !measured?.cache?.bytesMax &&
    measured?.gaps?.some(({ stage, state }) => stage === "volume" && state === "on-demand")
  ) {
    return line("unknown", "may lack contents, as this node fetches them on demand");
  }
  if (incident && now.getTime() - Date.parse(incident.time) < INCIDENT_MS) {
    const text = `has the latest changes, but had trouble on ${
      incident.time.slice(0, 10)
    } (${incident.text}). This warning lasts a week, or until a check finds no problem`;
    return { ...line("attention", text), isSent: true, command: commandOf("vault", "check", volume, vault) };
  }
  if (row.damagedObjects) {
    const text = `has the latest changes, but earlier restore points need ${
      counted(row.damagedObjects, "damaged or missing object")
    }. Give up their contents with ${
      commandOf("vault", "prune", volume, vault, "--damaged")
    }, or put the objects back from a copy and run this command`;
    return {
      ...line("attention", text),
      isSent: true,
      command: commandOf("vault", "sync", volume, "--heal"),
    };
  }
  if (state === "away" || state === "paused") {
    if (row.takesEvicted) {
      return { ...line("attention", `${state}, so evicted contents cannot be read from it`), isSent: true };
    }
    const text = `${state}, and nothing has changed since its last backup`;
    return row.warning ? { ...line("ok", `${text}. ${row.warning}`), isWarning: true } : line("ok", text);
  }
  if (row.lostFolders) {
    const names = row.lostFolders.map(({ folder }) => folder).join(", ");
    return line("ok", `has the volume, but not the later changes of ${names}`);
  }
  // A version that was replaced before its contents arrived leaves a gap in history, which no sync fills.
  const stored = row.takesEvicted && !measured?.hasAllInFolders
    ? "has all changes, and the contents that have left this node"
    : "backed up";
  const text = measured?.hasLocalFiles
    ? `${stored}, without the local folders that ${commandOf("volume", "local", volume)} lists`
    : stored;
  return line(
    "ok",
    [text, reason, row.upgrade, row.objectLock?.text, row.sameDisk].filter(Boolean).join(". "),
  );
}

function stateText({ state, reason }: Gap): string {
  return reason ? `${state}: ${reason}` : state;
}

function findingLines({ volumes = [], health, advice }: Facts, backups: readonly Line[]): Line[] {
  const level = "attention";
  return [
    ...volumes.filter((name) => !health?.volumes.some((one) => one.name === name)).map((name): Line => (
      { kind: "volume", name, level, text: "cannot be measured", command: "lux9 volume ls" }
    )),
    ...health?.volumes.filter(({ conflicts }) => conflicts > 0).map(({ name, conflicts }): Line => (
      { kind: "conflicts", name, level, text: counted(conflicts, "conflict"), command: "lux9 conflicts ls" }
    )) ?? [],
    // The findings that are left out have lines of their own, or say nothing about the safety of stored files.
    ...advice?.findings.filter(({ check, id }) =>
      check !== "not-synced" && check !== "old-conflicts" && check !== "unseen-notes" &&
      check !== "hidden-output" &&
      !backups.some(({ name }) => id === `only-copy:${name}`)
    ).map((finding): Line => (
      {
        kind: "advice",
        name: finding.check,
        finding: finding.id,
        level: finding.isHarmless ? "ok" : level,
        text: finding.summary,
        command: remedyText(finding),
        ...finding.isHarmless && { isWarning: true },
      }
    )) ?? [],
    ...advice?.unchecked.map(({ check, reason }): Line => (
      { kind: "check", name: check, level: "unknown", text: reason, command: "lux9 advise" }
    )) ?? [],
  ];
}
