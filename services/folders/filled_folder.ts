/**
 * A file in a volume's directory notes that the volume's folder was filled from it, as after `lux9 vault restore`. Such a folder is
 * only as recent as the vault that was restored. So when it takes over another vault, that vault's later changes are merged.
 */
import { ignoreErrno, replaceFile, statIfThere } from "../../os/mod.ts";

const FILE = "filled-folder";

export async function noteFilledFolder(volumeFolder: string, isFilled: boolean): Promise<void> {
  if (isFilled) await replaceFile(`${volumeFolder}/${FILE}`, "");
  else await ignoreErrno(["ENOENT"], Deno.remove(`${volumeFolder}/${FILE}`));
}

export function hasFilledFolder(volumeFolder: string): boolean {
  return statIfThere(`${volumeFolder}/${FILE}`) !== undefined;
}
