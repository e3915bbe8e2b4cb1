/** The parts of `lux9 vault check` that the web UI has too. */
import type { Tree } from "../../../9p/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { counted } from "../../../lib/text/counted.ts";
import { visible } from "../../../lib/text/escape.ts";
import { Exit } from "../../../os/mod.ts";
import type { RestoreRow } from "../../vaults/mod.ts";
import type { FrontEnd } from "../front_end.ts";
import { askVaults } from "./client.ts";
import { folderProblemsOf } from "./sync_vaults.ts";

export interface Wording {
  /** Undefined prints nothing, as with `--json`. */
  readonly verdict: ((row: RestoreRow) => string) | undefined;
  timeText(time: string): string;
}

/** Checks the volumes of one vault. A state that can be restored is not enough if a folder keeps files out of it. */
export async function checkVault(
  ui: FrontEnd,
  tree: Tree,
  request: { volume?: string; vault: object; paperKey: string },
): Promise<RestoreRow[]> {
  const rows = await askVaults<RestoreRow[]>(ui, tree, { do: "check", ...request });
  const byVolume = rows.some(({ ownVolume }) => ownVolume) ? await folderProblemsOf(tree) : undefined;
  return rows.map((row) => {
    const lacking = byVolume?.get(row.ownVolume)?.filter(({ failsSync }) => failsSync) ?? [];
    return {
      ...row,
      problems: [...row.problems, ...lacking.map(({ folder, text }) => `folder ${folder}: ${text}`)],
    };
  });
}

/** `repairAdvice` is for a damaged vault. */
export function checkVerdict({ problems, isIntact }: RestoreRow, repairAdvice: string): string {
  if (problems.length === 0) return "can be restored";
  return isIntact
    ? "is intact, but is not the whole backup that you asked for"
    : `has problems\n${repairAdvice}`;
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
