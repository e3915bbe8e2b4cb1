import { gapText } from "../../../lib/stages/mod.ts";
import { Exit } from "../../../os/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import { lostFolderText } from "../../folders/lost_folder_text.ts";
import type { VaultRow } from "../../vaults/mod.ts";
import type { FrontEnd } from "../front_end.ts";

/** A vault after an exchange, with the incidents that it met. */
export type Synced = VaultRow & { readonly incidents: readonly string[] };

/** Exits with 1 unless every exchange was completed, and each stage before it. */
export function reportSynced(
  ui: FrontEnd,
  rows: readonly Synced[],
  { isQuiet }: { isQuiet?: boolean },
): void {
  let hasFailed = false;
  for (const { volume, vault, state, reason, incidents, gaps = [], risks = [], lostFolders = [] } of rows) {
    const about = visible(`${volume} in ${vault}`);
    for (const text of incidents) ui.warn(`${about}: ${visible(text)}`);
    for (const { text } of risks) ui.warn(`${about}: ${visible(text)}`);
    for (const lost of lostFolders) ui.warn(`${about}: ${visible(lostFolderText(lost))}`);
    // Changes that were made after the exchange began are no failure.
    const isDone = ["current", "behind", "working"].includes(state);
    if (!isDone || reason !== undefined) ui.warn(`${about}: ${visible(reason ?? state)}`);
    for (const gap of gaps) ui.warn(`${about}: ${visible(gapText(gap))}`);
    const isComplete = isDone && gaps.every(({ state }) => state === "unknown");
    const result = !isComplete
      ? "may lack changes, and has the rest"
      : lostFolders.length > 0
      ? `lacks the later changes of ${visible(lostFolders.map(({ folder }) => folder).join(", "))}`
      : `is up to date${gaps.length > 0 ? " with this node" : ""}`;
    if (isDone && !isQuiet) ui.print(`${about} ${result}`);
    hasFailed ||= !isComplete || risks.some(({ kind }) => kind === "object-lock");
  }
  if (hasFailed) throw new Exit("failed", "");
}
