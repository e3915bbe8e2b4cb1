import { gapText, type Verdict } from "../../../lib/stages/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import type { VolumeHealth } from "../../advice/mod.ts";
import type { VaultRow } from "../../vaults/mod.ts";
import { readText } from "../../vaults/vault_row.ts";
import type { VaultState } from "../../vaults/vault_verdict.ts";
import type { Facts } from "../facts.ts";
import { levelBehind, type Line, vaultLineName, worst } from "../line.ts";
import { addVaultCommand } from "./backup_lines.ts";
import { subjectLines } from "./subject_lines.ts";

type Wording = Pick<Line, "level" | "text" | "command" | "progress" | "isWarning" | "isKeepingUp">;

/** Puts the verdict on a vault into words. */
export function vaultLines(row: VaultRow, { state, problems }: Verdict<VaultState>, facts: Facts): Line[] {
  const { volume } = row;
  // The vault's time also advances with an update that stores names without their contents.
  const isPartial = state.kind === "failed" &&
    facts.mesh?.volumes.some(({ here }) => here?.name === volume && here.missing?.files);
  const lacksChanges = row.hasChanges || row.time === undefined || row.gaps || row.lostFolders;
  return subjectLines({
    kind: "vault",
    name: vaultLineName(row),
    ...state.kind !== "current" && { finding: `not-synced:${volume}:${row.vault}` },
    ...isOnSameDisk(volume, facts) && { isOnSameDisk: true },
    ...state.kind !== "current" && { command: commandOf("vault", "sync", volume) },
    ...wordingOf(row, state, facts.health?.volumes.find(({ name }) => name === volume)),
    succeeded: isPartial ? undefined : row.time,
    ...lacksChanges && { isBehind: true },
    // A lost folder has one line for all its vaults.
  }, problems.filter(({ kind }) => kind !== "lost-folder"));
}

/** A warning for each volume that one dead disk would take with all its vaults. */
export function sameDiskLines(facts: Facts): Line[] {
  const volumes = new Set(facts.vaults?.map(({ volume }) => volume));
  return [...volumes].filter((volume) => isOnSameDisk(volume, facts)).map((volume) => ({
    kind: "check",
    name: facts.health?.volumes.find(({ name }) => name === volume)?.folders?.join(", ") || volume,
    finding: `same-disk:${volume}`,
    level: "ok",
    isWarning: true,
    text: "has no backup on another disk. A dead disk would take the files and their backup",
    command: addVaultCommand(volume),
  }));
}

function isOnSameDisk(volume: string, { vaults = [] }: Facts): boolean {
  const rows = vaults.filter((row) => row.volume === volume && !row.sameAs);
  return rows.length > 0 && rows.every(({ sameDisk }) => sameDisk);
}

function wordingOf(row: VaultRow, state: VaultState, measured: VolumeHealth | undefined): Wording {
  const { volume, vault, bytes } = row;
  switch (state.kind) {
    case "unknown":
      return { level: "unknown", text: state.reason };
    case "failed":
      if (state.cause === "update") return { level: "attention", text: `failing: ${state.reason}` };
      if (state.cause === "alias") {
        return { level: "attention", text: state.reason, command: commandOf("vault", "rm", volume, vault) };
      }
      return {
        level: "attention",
        text: sentences(
          row.takesEvicted && `${row.state}, so evicted contents cannot be read from it`,
          state.reason,
        ),
        command: commandOf("vault", "add", volume, vault),
      };
    case "out-of-reach": {
      const text = `${state.absence === "away" ? "missing" : "paused"}: it lacks the latest changes`;
      return { level: "attention", text: sentences(text, row.warning) };
    }
    case "blocked":
      return {
        level: worst(state.gaps.map(levelBehind)),
        text: `may lack changes, as ${gapText({ ...state.gaps[0], reason: undefined })}`,
      };
    case "behind": {
      let text = bytes ? `backing up, ${bytesText(bytes)} so far` : "lacks the latest changes";
      if (row.gaps?.length) text = `may lack changes, as ${gapText({ ...row.gaps[0], reason: undefined })}`;
      return {
        level: "working",
        text: sentences(text + localText(volume, measured), row.objectLock?.text, row.sameDisk),
        progress: { bytes: bytes ?? 0 },
        isKeepingUp: row.isKeepingUp,
      };
    }
    case "current": {
      const twoWay = commandOf("vault", "add", volume, vault, "--two-way");
      const oneWay = row.isOneWay && `To let another machine sync through it: ${twoWay}`;
      if (!state.absence) {
        return { level: "ok", text: sentences(storedText(row, measured), readText(row), oneWay) };
      }
      const text = `${state.absence}, and nothing has changed since its last backup`;
      return {
        level: "ok",
        text: sentences(text, row.warning, readText(row), oneWay),
        ...row.warning && { isWarning: true },
      };
    }
  }
}

function storedText(row: VaultRow, measured: VolumeHealth | undefined): string {
  if (row.lostFolders) {
    return `has the volume, but not the later changes of ${
      row.lostFolders.map(({ folder }) => folder).join(", ")
    }`;
  }
  // A version that was replaced before its contents arrived leaves a gap in history, which no sync fills.
  const stored = row.takesEvicted && !measured?.hasAllInFolders
    ? "has all changes, and the contents that have left this node"
    : "backed up";
  return sentences(
    stored + localText(row.volume, measured),
    row.reason,
    row.upgrade,
    row.objectLock?.text,
    row.sameDisk,
  );
}

function localText(volume: string, measured: VolumeHealth | undefined): string {
  if (!measured?.hasLocalFiles) return "";
  return `, without the local folders that ${commandOf("volume", "local", volume)} lists`;
}

function sentences(...parts: (string | false | undefined)[]): string {
  return parts.filter(Boolean).join(". ");
}
