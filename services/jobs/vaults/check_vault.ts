/** The parts of `lux9 vault check` that the web UI has too. */
import type { Tree } from "../../../9p/mod.ts";
import { gapText } from "../../../lib/stages/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { counted } from "../../../lib/text/counted.ts";
import { visible } from "../../../lib/text/escape.ts";
import { Exit } from "../../../os/mod.ts";
import type { RestoreRow } from "../../vaults/mod.ts";
import { vaultGap } from "../../vaults/vault_verdict.ts";
import type { FrontEnd } from "../front_end.ts";
import { vaultsOf } from "./client.ts";

export interface Wording {
  /** Undefined prints nothing, as with `--json`. */
  readonly verdict: ((row: RestoreRow) => string) | undefined;
  timeText(time: string): string;
}

/** A state that can be restored need not be the present one. */
export async function warnOfGaps(ui: FrontEnd, tree: Tree, checked: readonly RestoreRow[]): Promise<void> {
  for (const row of (await vaultsOf(tree)).vaults) {
    if (!checked.some(({ volume, vault }) => volume === row.volume && vault === row.vault)) continue;
    for (const gap of [...row.gaps ?? [], vaultGap(row)]) {
      if (gap) ui.warn(visible(`${row.volume} in ${row.vault}: ${gapText(gap)}`));
    }
  }
}

/** Prints the results of a restore or a check. Exits with 1 if any volume has a problem. */
export function reportRestored(
  ui: FrontEnd,
  rows: readonly RestoreRow[],
  { verdict, timeText }: Wording,
): void {
  for (const row of verdict ? rows : []) {
    const { volume, vault, time, files = 0, bytes = 0, fileBytes = bytes, problems, incidents = [] } = row;
    const about = `${volume} in ${vault}`;
    const text = time &&
      `${about}: the state of ${timeText(time)}, ${counted(files, "file")}, ${bytesText(fileBytes)}, ${
        verdict!(row)
      }`;
    for (const line of text?.split("\n") ?? []) ui.print(visible(line));
    for (const line of [...incidents, ...problems]) ui.warn(visible(`${about}: ${line}`));
    for (const path of row.lackingFiles ?? []) ui.warn(visible(`${about} lacks ${path}`));
    if (row.lackingFiles?.length) {
      ui.warn("lux9 vault restore with --path FILE and --to FOLDER writes any intact parts of such a file");
    }
  }
  if (rows.some(({ problems }) => problems.length > 0)) throw new Exit("failed", "");
}
