import { NineError } from "../../../os/mod.ts";
import { cloningFolder } from "../../../state/volume/mod.ts";
import { diskAt } from "../../space/disk_space.ts";
import { allocatedAt } from "../../space/local_files.ts";
import { shortageText } from "../../space/shortage.ts";
import { readPoints, readTree } from "../archive/parts.ts";
import { restoreShortage } from "../archive/restore_shortage.ts";
import type { OpenVault } from "../objects/mod.ts";

/** Throws ENOSPC if the vault's newest files certainly do not fit into a replica in `folder`. */
export async function checkRestoreFits(vault: OpenVault, folder: string): Promise<void> {
  const { head: { archive }, objects } = vault;
  if (archive === undefined) return;
  const disk = diskAt(folder);
  const chunks = await vault.chunks();
  if (chunks.catalog.plainBytes() <= disk.freeBytes) return;
  const newest = (await readPoints(objects, archive)).points.at(-1);
  if (newest === undefined) return;
  const { entries } = await readTree(objects, archive, newest.number, [""]);
  const shortage = await restoreShortage(entries, (id) => chunks.read(id), {
    disk,
    isVolume: true,
    begunBytes: () => allocatedAt(folder) + allocatedAt(cloningFolder(folder)),
  });
  if (shortage?.isCertain) throw new NineError("ENOSPC", shortageText(shortage));
}
