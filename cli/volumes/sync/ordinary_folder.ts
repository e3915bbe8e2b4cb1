import { volumeFolder, volumesIn } from "../../../node/home/mod.ts";
import { Errno, errnoOf, exists, joinPath, statIfThere } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { checkHome, homeOf, VOLUME_FILE } from "../../base/home.ts";
import { shellWord, visible } from "../../base/output.ts";

/** New users try `lux9 sync DIR` to sync a folder, so the error names the commands for that. */
export function refuseOrdinaryFolder(other: string): void {
  if (other === "" || !exists(other) || !statIfThere(other)?.isDirectory) return;
  const folder = visible(shellWord(other));
  const advice = `. To sync this folder with other machines: lux9 share ${folder} --sync. ` +
    `To keep its history on a single machine: lux9 folder add ${folder} /data/NAME`;
  const home = homeOf(other);
  checkHome(home, advice);
  if (isUsedAsHome(home)) return;
  throw new Exit(
    "usage",
    `${visible(home)} is not a data directory of lux9: it has no volume and no lux9.yaml${advice}`,
  );
}

/** `checkHome` is content with an entry such as `data` or `key`, which many ordinary folders have too. */
function isUsedAsHome(folder: string): boolean {
  try {
    const names = Array.from(Deno.readDirSync(folder), ({ name }) => name);
    if (names.includes("lux9.yaml") || names.includes("lock") && names.includes("run")) return true;
    return volumesIn(folder).some((name) => statIfThere(joinPath(volumeFolder(folder, name), VOLUME_FILE)));
  } catch (thrown) {
    // Opening another user's home reports the error.
    return errnoOf(thrown) === Errno.EACCES;
  }
}
