import type { Verdict } from "../../lib/stages/mod.ts";
import { type FolderState, judgeFolder, type Measurement } from "../folders/folder_verdict.ts";
import type { FolderRow } from "../folders/settings.ts";
import type { VaultRow } from "../vaults/mod.ts";
import { judgeVault, type VaultState } from "../vaults/vault_verdict.ts";
import type { Facts } from "./facts.ts";

/** The verdict on each folder and each vault of a node. All words and evidence of the overview derive from these. */
export interface Verdicts {
  readonly folders: ReadonlyMap<FolderRow, Verdict<FolderState>>;
  readonly vaults: ReadonlyMap<VaultRow, Verdict<VaultState>>;
  /** The vaults that are proven to have their volume's present state, and against which nothing speaks. */
  readonly evidence: readonly VaultRow[];
}

export function verdictsOf(facts: Facts, now: Date): Verdicts {
  const folders = new Map(facts.folders?.map((row) => [row, judgeFolder(row, measurementOf(row, facts))]));
  const vaults = new Map(facts.vaults?.map((row) => [row, withContents(judgeVault(row, now), row, facts)]));
  const evidence = [...vaults].filter(([, { state, problems }]) =>
    // A lost folder is an item of its own, and takes nothing from the volume's backup.
    state.kind === "current" && problems.every(({ kind }) => kind === "lost-folder")
  ).map(([row]) => row);
  return { folders, vaults, evidence };
}

function measurementOf({ folder }: FolderRow, { health }: Facts): Measurement | undefined {
  const volumes = health?.volumes ?? [];
  const gap = volumes.flatMap(({ gaps = [] }) => gaps).find(({ stage, name }) =>
    stage === "folder" && name === folder
  );
  return gap || volumes.some(({ folders }) => folders?.includes(folder)) ? { gap } : undefined;
}

/** A replica that fetches contents on demand cannot tell whether the vault has them all. */
function withContents(verdict: Verdict<VaultState>, row: VaultRow, { health }: Facts): Verdict<VaultState> {
  const measured = health?.volumes.find(({ name }) => name === row.volume);
  // A bounded copy passes absent contents on, and its update fails if it cannot.
  const isOnDemand = !measured?.cache?.bytesMax &&
    measured?.gaps?.some(({ stage, state }) => stage === "volume" && state === "on-demand");
  if (!isOnDemand || verdict.state.kind !== "current" && verdict.state.kind !== "behind") return verdict;
  return {
    ...verdict,
    state: { kind: "unknown", reason: "may lack contents, as this node fetches them on demand" },
  };
}
