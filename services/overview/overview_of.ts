import type { Advice } from "../../faces/client/advice/mod.ts";
import { folderGap, type Gap, gapText, vaultGap } from "../../lib/stages/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { counted } from "../../lib/text/counted.ts";
import type { Health } from "../advice/mod.ts";
import type { FolderRow } from "../folders/settings.ts";
import type { MeshStatus } from "../mesh/mod.ts";
import type { VaultRow } from "../vaults/mod.ts";
import { commandOf, type Level, levelBehind, levelOf, type Line, type Overview, worst } from "./line.ts";
import { meshLines } from "./mesh_lines.ts";

/** A node's reports. */
export interface Facts {
  /** The node's version does not follow a change through the stages. */
  readonly isOutdated?: boolean;
  readonly volumes?: readonly string[];
  readonly health?: Health;
  readonly advice?: Advice;
  readonly folders?: readonly FolderRow[];
  /** When an earlier overview found each folder in sync. */
  readonly succeeded?: ReadonlyMap<string, string | undefined>;
  readonly mesh?: MeshStatus;
  readonly vaults?: readonly VaultRow[];
  readonly links?: readonly { readonly id: string; readonly path: string; readonly expires: string }[];
  readonly failures: readonly Line[];
}

const INCIDENT_MS = 7 * 86_400_000;
const OUTDATED: Line = {
  ...{ kind: "check", name: "this node", level: "unknown", command: "lux9 down && lux9 up --detach" },
  text:
    "runs an older version, which tells neither whether changes have passed all stages, nor its public links",
};

export function overviewOf(facts: Facts, now: Date = new Date()): Overview {
  const { health, folders = [], vaults = [], links = [], mesh } = facts;
  const gaps = health?.volumes.flatMap(({ gaps = [] }) => gaps).filter(({ stage }) => stage === "folder") ??
    [];
  const stages = [
    ...folders.map((row) => {
      const line = folderLine(row, gaps.find(({ name }) => name === row.folder));
      return {
        ...line,
        succeeded: line.level === "ok" ? now.toISOString() : facts.succeeded?.get(row.folder),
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
    ...mesh ? meshLines(mesh, now) : [],
    ...vaults.map((row) => vaultLine(row, health, now)),
  ].map((line): Line =>
    facts.isOutdated && line.level === "ok"
      ? { ...line, level: "unknown", text: "reports no problem", succeeded: undefined }
      : line
  );
  const lines = [
    ...stages,
    ...links.map(({ id, path, expires }): Line => (
      {
        kind: "link",
        name: path,
        level: "ok",
        text: `public until ${expires.slice(0, 10)}`,
        command: commandOf("share-link", "revoke", id),
      }
    )),
    ...findingLines(facts),
    ...facts.failures,
    ...facts.isOutdated ? [OUTDATED] : [],
  ];
  const level = worst(lines.map(({ level }) => level));
  const verdict = level === "ok" && stages.length === 0
    ? "Nothing is synced or backed up yet"
    : verdictOf(level, lines, facts);
  return { level, verdict, lines };
}

function verdictOf(level: Level, lines: readonly Line[], { health, vaults = [] }: Facts): string {
  if (level === "working") return "Changes are on their way";
  if (level === "unknown") return "Not everything is confirmed";
  const count = lines.filter(({ level }) => level === "attention").length;
  if (count > 0) return `${counted(count, "thing")} ${count === 1 ? "needs" : "need"} attention`;
  if (vaults.length === 0) return "All is in sync, but this node makes no backup";
  const bare = health?.volumes.filter(({ name, names }) =>
    names > 0 && !vaults.some(({ volume }) => volume === name)
  );
  return bare?.length
    ? `All is in sync, but this node makes no backup of ${bare.map(({ name }) => name).join(", ")}`
    : "All is in sync and backed up";
}

function folderLine(row: FolderRow, measured: Gap | undefined): Line {
  const { folder: name, path, state, files, bytes, deletions, unsynced } = row;
  const gap = folderGap(row) ?? measured;
  const level = gap ? levelOf(gap) : "ok";
  const held = state === "held" ? deletions.folder + deletions.tree : 0;
  const line = { kind: "folder", name, level, folder: { path, state, held } } as const;
  const size = `${counted(files, "file")} (${bytesText(bytes)})`;
  if (!gap) {
    const kept = unsynced.count > 0
      ? `; ${row.direction} keeps back ${counted(unsynced.count, "change")}`
      : "";
    return { ...line, text: `in sync with ${path}, ${size}${kept}` };
  }
  if (level === "working") return { ...line, text: `syncing, ${size} so far`, progress: { bytes } };
  if (state === "paused") return { ...line, text: "paused", command: commandOf("folder", "resume", name) };
  if (held > 0) {
    const text = `holds the deletion of ${counted(held, "file")}`;
    return { ...line, text, command: `${commandOf("folder", "revert", name)} # or confirm, to delete them` };
  }
  return { ...line, text: stateText(gap), command: commandOf("folder", "scan", name) };
}

function vaultLine(row: VaultRow, health: Health | undefined, now: Date): Line {
  const { volume, vault, state, reason, time, bytes, incident, gaps = [] } = row;
  const line = (level: Level, text: string): Line => ({
    ...{ kind: "vault", name: `${volume} in ${vault}`, level, text, succeeded: time },
    ...level !== "ok" && { command: commandOf("vault", "sync", volume) },
    ...level === "working" && { progress: { bytes: bytes ?? 0 } },
  });
  const own = vaultGap({ ...row, hasChanges: row.hasChanges || time === undefined });
  if (own && own.state !== "behind") return line(levelOf(own), stateText(own));
  if (gaps.length > 0) {
    return line(
      worst(gaps.map(levelBehind)),
      `may lack changes, as ${gapText({ ...gaps[0], reason: undefined })}`,
    );
  }
  if (own || state === "behind") {
    return line("working", bytes ? `backing up, ${bytesText(bytes)} so far` : "lacks the latest changes");
  }
  if (incident && now.getTime() - Date.parse(incident.time) < INCIDENT_MS) {
    return { ...line("attention", incident.text), command: "lux9 vault ls" };
  }
  if (health?.volumes.find(({ name }) => name === volume)?.gaps?.some(({ stage }) => stage === "volume")) {
    return line("unknown", "may lack contents, as this node fetches them on demand");
  }
  if (state === "away" || state === "paused") {
    return line("ok", `${state}, and nothing has changed since its last backup`);
  }
  return reason ? line("attention", reason) : line("ok", "backed up");
}

function stateText({ state, reason }: Gap): string {
  return reason ? `${state}: ${reason}` : state;
}

function findingLines({ volumes = [], health, advice }: Facts): Line[] {
  const level = "attention";
  return [
    ...volumes.filter((name) => !health?.volumes.some((one) => one.name === name)).map((name): Line => (
      { kind: "volume", name, level, text: "cannot be measured", command: "lux9 volume ls" }
    )),
    ...health?.volumes.filter(({ conflicts }) => conflicts > 0).map(({ name, conflicts }): Line => (
      { kind: "conflicts", name, level, text: counted(conflicts, "conflict"), command: "lux9 conflicts ls" }
    )) ?? [],
    // The findings of these two checks have lines of their own.
    ...advice?.findings.filter(({ check }) => check !== "not-synced" && check !== "old-conflicts").map((
      { check, summary, remedy: { command, on } },
    ): Line => ({
      kind: "advice",
      name: check,
      level,
      text: summary,
      command: on ? `${command} # on ${on}` : command,
    })) ?? [],
    ...advice?.unchecked.map(({ check, reason }): Line => (
      { kind: "check", name: check, level: "unknown", text: reason, command: "lux9 advise" }
    )) ?? [],
  ];
}
