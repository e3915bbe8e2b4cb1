/** Judges one backup. The status, its evidence, notifications, `lux9 vault sync` and the check `only-copy` all present this result. */
import type { Gap, StandingProblem, Verdict } from "../../lib/stages/mod.ts";
import { counted } from "../../lib/text/counted.ts";
import { commandOf } from "../../lib/text/lux9_command.ts";
import { lostFolderText } from "../folders/texts/lost_folder_text.ts";
import type { VaultRow } from "./vault_row.ts";

const INCIDENT_MS = 7 * 86_400_000;

export type VaultState =
  | { readonly kind: "unknown"; readonly reason: string }
  /** At the last contact, it had all that the volume and its folders have now. Age does not matter. */
  | { readonly kind: "current"; readonly time: string; readonly absence?: Absence }
  /** Changes are on their way to it. */
  | { readonly kind: "behind" }
  /** An earlier stage keeps changes from it, or cannot say whether it has some. */
  | { readonly kind: "blocked"; readonly gaps: readonly Gap[] }
  /** It lacks changes, and cannot get them now. */
  | { readonly kind: "out-of-reach"; readonly absence: Absence }
  /** `alias`: it is, or may be, another address of a vault. `gone`: its disk no longer has the backup. */
  | { readonly kind: "failed"; readonly cause: "update" | "alias" | "gone"; readonly reason: string };

type Absence = "away" | "paused";

export function judgeVault(row: VaultRow, now: Date = new Date()): Verdict<VaultState> {
  return { state: vaultState(row), problems: problemsOf(row, now) };
}

export function vaultState(row: VaultRow): VaultState {
  const { state, time, hasChanges, gaps = [], reason = state } = row;
  if (row.sameAs) return { kind: "failed", cause: "alias", reason };
  if (row.isGone) return { kind: "failed", cause: "gone", reason };
  if (state === "failed") return { kind: "failed", cause: "update", reason };
  const absence = state === "away" || state === "paused" ? state : undefined;
  if (!absence && state !== "current" && state !== "working" && state !== "behind") {
    return { kind: "unknown", reason: `this version does not know its state, "${state}"` };
  }
  if (absence && (hasChanges !== false || time === undefined)) return { kind: "out-of-reach", absence };
  const lasting = gaps.filter((gap) => gap.state !== "behind");
  if (lasting.length > 0) return { kind: "blocked", gaps: lasting };
  if (hasChanges === false && time !== undefined && gaps.length === 0 && state !== "behind") {
    return { kind: "current", time, absence };
  }
  return { kind: "behind" };
}

function problemsOf(row: VaultRow, now: Date): StandingProblem[] {
  const { volume, vault, state, incident, damagedObjects, risks = [], lostFolders = [] } = row;
  const problems = risks.map((risk): StandingProblem => ({
    ...risk,
    failsSync: risk.kind !== "guest-key",
  }));
  for (const lost of lostFolders) {
    problems.push({ kind: "lost-folder", text: lostFolderText(lost), failsSync: true });
  }
  if (incident && now.getTime() - Date.parse(incident.time) < INCIDENT_MS) {
    problems.push({
      kind: "incident",
      text: `had trouble on ${incident.time.slice(0, 10)} (${incident.text}). ` +
        "This counts as a problem for a week, or until a check finds none",
      command: commandOf("vault", "check", volume, vault),
      failsSync: false,
    });
  }
  if (damagedObjects) {
    const prune = commandOf("vault", "prune", volume, vault, "--damaged");
    const heal = commandOf("vault", "sync", volume, "--heal");
    problems.push({
      kind: "damaged-objects",
      text: `earlier restore points need ${counted(damagedObjects, "damaged or missing object")}. ` +
        `Give up their contents with ${prune}, or put the objects back from a copy and run ${heal}`,
      command: heal,
      failsSync: false,
    });
  }
  if (row.takesEvicted && !row.isGone && (state === "away" || state === "paused")) {
    problems.push({
      kind: "evicted-away",
      text: `${state}, so evicted contents cannot be read from it`,
      command: commandOf("vault", "sync", volume),
      failsSync: false,
    });
  }
  return problems;
}

/** The vault's own gap, whatever the stages before it have. A disk in a drawer has none until the volume changes. */
export function vaultGap(row: VaultRow): Gap | undefined {
  const state = vaultState({ ...row, gaps: undefined });
  const gap = { stage: "vault", name: row.vault } as const;
  switch (state.kind) {
    case "current":
      return undefined;
    case "behind":
    case "blocked":
      return row.hasChanges ? { ...gap, state: "behind" } : undefined;
    case "out-of-reach":
      return {
        ...gap,
        state: state.absence === "away" ? "missing" : "paused",
        reason: "it lacks the latest changes",
      };
    case "failed":
      return { ...gap, state: row.state === "failed" ? "failing" : "missing", reason: state.reason };
    case "unknown":
      return { ...gap, state: "unknown", reason: state.reason };
  }
}

/** Whether the vault has a whole state of the volume, and either has the later changes or is getting them. */
export function isSecondCopy(row: VaultRow): boolean {
  const { kind } = vaultState({ ...row, gaps: undefined });
  return kind === "current" || kind === "behind" && row.time !== undefined;
}

/**
 * For the answer to a `sync`, whose gaps are those of the changes from before that command. Later changes are no failure.
 *
 * - `confirmed`: the vault was reached, and has a state that includes those changes.
 * - `partial`: it was reached, but an earlier stage has kept some of them back.
 * - `absent`: it was not reached, and is known to have had them before.
 */
export function syncResult(row: VaultRow): "confirmed" | "partial" | "absent" | "failed" {
  const state = vaultState({ ...row, gaps: undefined });
  // A node that does not answer is like one that is off: its changes are not this node's to deliver.
  const hasAllStages = (row.gaps ?? []).every((gap) => gap.state === "unknown");
  if (state.kind === "current" && state.absence) return hasAllStages ? "absent" : "failed";
  if (state.kind !== "current" && state.kind !== "behind") return "failed";
  return hasAllStages && row.time !== undefined ? "confirmed" : "partial";
}
