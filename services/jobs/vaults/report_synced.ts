import { gapText, type StandingProblem } from "../../../lib/stages/mod.ts";
import { Exit } from "../../../os/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { VaultRow } from "../../vaults/mod.ts";
import { judgeVault, syncResult } from "../../vaults/vault_verdict.ts";
import type { FrontEnd } from "../front_end.ts";

/** A vault after an exchange, with the incidents that it met. */
export type Synced = VaultRow & {
  readonly incidents: readonly string[];
  /** The standing problems of the folders that send to the volume. `lux9 vault sync` adds them. */
  readonly folderProblems?: readonly (StandingProblem & { readonly folder: string })[];
};

interface ReportOptions {
  readonly isQuiet?: boolean;
  /** The command promises a whole backup, and not only its own step. So a folder that the backup has lost fails it too. */
  readonly promisesAll?: boolean;
}

/** Exits with 1 unless every exchange was completed, and each stage before it. */
export function reportSynced(
  ui: FrontEnd,
  rows: readonly Synced[],
  { isQuiet, promisesAll }: ReportOptions,
): void {
  let hasFailed = false;
  for (const row of rows) {
    const { volume, vault, state, reason, incidents, gaps = [], folderProblems = [] } = row;
    const about = visible(`${volume} in ${vault}`);
    const result = syncResult(row);
    const isReached = result === "confirmed" || result === "partial";
    // `incidents` has the news of this exchange, and the status has earlier trouble.
    const problems = judgeVault(row).problems.filter(({ kind }) => kind !== "incident");
    const warnings = [
      ...incidents,
      ...problems.map(({ text }) => text),
      ...folderProblems.map(({ folder, text }) => `folder ${folder}: ${text}`),
      ...!isReached || reason !== undefined ? [reason ?? state] : [],
      ...gaps.map(gapText),
    ];
    for (const text of warnings) ui.warn(`${about}: ${visible(text)}`);
    if (isReached && !isQuiet) ui.print(`${about} ${visible(resultText(row, result))}`);
    hasFailed ||= result !== "confirmed" ||
      [...problems, ...folderProblems].some(({ kind, failsSync }) =>
        failsSync && (promisesAll || kind !== "lost-folder")
      );
  }
  if (hasFailed) throw new Exit("failed", "");
}

function resultText(row: Synced, result: "confirmed" | "partial"): string {
  const { gaps = [], lostFolders = [], folderProblems = [] } = row;
  if (result === "partial") return "may lack changes, and has the rest";
  if (lostFolders.length > 0) {
    return `lacks the later changes of ${lostFolders.map(({ folder }) => folder).join(", ")}`;
  }
  const incomplete = new Set(folderProblems.filter(({ failsSync }) => failsSync).map(({ folder }) => folder));
  if (incomplete.size > 0) return `lacks files of ${[...incomplete].join(", ")}, and has the rest`;
  return gaps.length > 0 ? "is up to date with this node" : "is up to date";
}
