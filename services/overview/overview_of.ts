import { counted } from "../../lib/text/counted.ts";
import { commandOf } from "../../lib/text/lux9_command.ts";
import type { Facts } from "./facts.ts";
import { shownFindings, withFindings } from "./findings.ts";
import { inventoryOf } from "./inventory.ts";
import { type Item, type Judgement, type Level, levelOf, type Line, worst } from "./line.ts";
import { backupLines, remedyText } from "./lines/backup_lines.ts";
import { cacheLines } from "./lines/cache_lines.ts";
import { folderFinding, folderLines } from "./lines/folder_lines.ts";
import { membershipLines, shareLines } from "./lines/membership_lines.ts";
import { meshLines } from "./lines/mesh_lines.ts";
import { sameDiskLines, vaultLines } from "./lines/vault_lines.ts";
import { volumeLines } from "./lines/volume_lines.ts";
import { waitingLines, warningLines } from "./lines/warning_lines.ts";
import { withoutConsequences } from "./problems.ts";
import { verdictsOf } from "./verdicts.ts";

/** The one place that decides what is safe. Commands, the web UI, metrics and notifications present its result. */
export function overviewOf(facts: Facts, now: Date = new Date()): Judgement {
  const { health, folders = [], vaults = [], links = [], mesh } = facts;
  const gaps = health?.volumes.flatMap(({ gaps = [] }) => gaps).filter(({ stage }) => stage === "folder") ??
    [];
  const verdicts = verdictsOf(facts, now);
  const items = inventoryOf(facts, verdicts);
  const backups = backupLines(facts, items, verdicts);
  const stages = [
    ...Array.from(verdicts.folders, ([row, verdict]) => folderLines(row, verdict, facts, now)).flat(),
    // The files of `lux9 link` have no row.
    ...gaps.filter(({ name }) => !folders.some(({ folder }) => folder === name)).map((gap): Line => (
      {
        kind: "folder",
        name: gap.name!,
        finding: folderFinding(gap.name!, facts),
        level: levelOf(gap),
        text: gap.reason ?? gap.state,
        command: commandOf("folder", "scan", gap.name!),
      }
    )),
    ...volumeLines(facts),
    ...cacheLines(facts),
    ...mesh
      ? meshLines(
        mesh,
        verdicts.evidence.map(({ volume }) => volume),
        now,
        vaults.map(({ volume }) => volume),
      )
      : [],
    ...Array.from(verdicts.vaults, ([row, verdict]) => vaultLines(row, verdict, facts)).flat(),
  ].map((line): Line => ({ ...line, succeeded: line.succeeded ?? facts.succeeded?.get(line.name) }));
  const sameDisk = sameDiskLines(facts);
  const all = [
    ...stages,
    ...backups,
    ...links.map(({ id, path, expires, isMissing }): Line => (
      {
        kind: "link",
        name: path,
        level: "ok",
        text: `public until ${expires.slice(0, 10)}${
          isMissing ? ", but what it shared is not at this path now" : ""
        }`,
        command: commandOf("share-link", "revoke", id),
      }
    )),
    ...waitingLines(facts),
    ...warningLines(facts),
    ...sameDisk,
    ...shareLines(facts),
    ...mesh ? membershipLines(mesh) : [],
    ...findingLines(facts, backups),
    ...deadDenialLines(facts),
    ...facts.failures,
  ];
  const { lines, advice } = withFindings(withoutConsequences(all, facts), facts);
  const level = worst(lines.map(({ level }) => level));
  const verdict = level === "ok" && stages.length === 0
    ? "Nothing is synced or backed up yet"
    : verdictOf(level, lines, items, facts) + sameDiskText(sameDisk);
  // The verdict has spelled out those about a disk.
  const warnings = lines.filter(({ isWarning, finding }) => isWarning && !finding!.startsWith("same-disk:"));
  const counts = [
    warnings.length > 0 && counted(warnings.length, "warning"),
    advice.muted.length > 0 && counted(advice.muted.length, "muted finding"),
  ].filter(Boolean).join(", ");
  return {
    level,
    verdict: counts ? `${verdict} (${counts})` : verdict,
    lines,
    items,
    home: facts.home,
    advice,
  };
}

const NAMED_IN_PLURAL: readonly Line["data"][] = ["ignored-files", "unsent-changes"];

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
        single.length === 1 && !NAMED_IN_PLURAL.includes(single[0].data) ? "is" : "are"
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

function sameDiskText(lines: readonly Line[]): string {
  const names = lines.map(({ name }) => name).join(", ");
  return names && `. Every backup of ${names} is on the same disk as the files`;
}

/** One line for each policy file, since a single change of the mesh can affect thousands of rules. */
function deadDenialLines({ deadDenials = [] }: Facts): Line[] {
  const byFile = Map.groupBy(deadDenials, (text) => text.replace(/:\d+:\d+: .*/s, ""));
  return [...byFile].map(([file, [first, ...others]]) => ({
    kind: "check",
    name: file,
    level: "attention",
    text: `has a deny rule that protects nothing${
      others.length > 0 ? `, and ${others.length} more` : ""
    }: ${first}`,
    command: "lux9 policy test",
    // It fails the check, but keeps no change from arriving.
    isSent: true,
  }));
}

function findingLines(facts: Facts, backups: readonly Line[]): Line[] {
  const { volumes = [], health, checked } = facts;
  const level = "attention";
  const conflicts =
    health?.volumes.filter(({ conflicts }) => conflicts > 0).map(({ name, conflicts }): Line => ({
      kind: "conflicts",
      name,
      level,
      text: counted(conflicts, "conflict"),
      command: "lux9 conflicts ls",
      finding: checked?.findings.find(({ id }) => id === `old-conflicts:${name}`)?.id,
    })) ?? [];
  const shown = new Set([...backups, ...conflicts].map(({ finding }) => finding));
  return [
    ...volumes.filter((name) => !health?.volumes.some((one) => one.name === name)).map((name): Line => (
      { kind: "volume", name, level, text: "cannot be measured", command: "lux9 volume ls" }
    )),
    ...conflicts,
    ...shownFindings(facts).filter(({ id }) => !shown.has(id)).map((finding): Line => (
      {
        kind: "advice",
        name: finding.check,
        finding: finding.id,
        level: finding.isHarmless ? "ok" : level,
        text: finding.summary,
        command: remedyText(finding),
        ...finding.isHarmless && { isWarning: true },
      }
    )),
    ...checked?.unchecked.map(({ check, reason }): Line => (
      { kind: "check", name: check, level: "unknown", text: reason, command: "lux9 advise" }
    )) ?? [],
  ];
}
