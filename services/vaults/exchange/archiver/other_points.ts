/** Saves restore points that are not in the archive which this update continues. They would otherwise be lost with their head. */
import { Errno, errnoOf } from "../../../../os/mod.ts";
import { chunkIds } from "../../../../state/chunks/mod.ts";
import { ArchiveTable, importPoints } from "../../archive/mod.ts";
import type { Head } from "../../head/mod.ts";
import { Damaged, Objects, OpenVault } from "../../objects/mod.ts";
import { adoptPacks } from "../adopt_packs.ts";
import { recoverPoints } from "../recover_points.ts";

/** The vault that is being updated and its table, and a local folder for temporary files. */
interface Target {
  readonly vault: OpenVault;
  readonly table: ArchiveTable;
  readonly work: string;
}

interface AdoptOptions {
  /** A revoked node or an outsider has signed the head. Otherwise it is from another copy of this vault. */
  readonly isForeign: boolean;
  readonly chunkKey: Uint8Array;
  /** The archive's clock, from which the adopted points age. */
  readonly ageSec: number;
}

/** Vaults of stored formats 1 and 2 have no archive. This makes restore points of the states that their records describe. */
export async function recoverStates(source: OpenVault, { vault, table, work }: Target): Promise<void> {
  if (source.head.checkpoint === undefined) return;
  try {
    await using recovered = await recoverPoints(source, table, `${work}/recover`);
    await recovered.tree.upload(table.contents(), vault);
  } catch (thrown) {
    // The update reports the damage, and repairs the vault from the replica.
    if (!(thrown instanceof Damaged)) throw thrown;
  }
}

/** Copies the points of another head into the table, and lists their packs in the vault. Returns how many points were new. */
export async function adoptPoints(
  other: Head,
  target: Target,
  { isForeign, chunkKey, ageSec }: AdoptOptions,
): Promise<number> {
  using theirs = new ArchiveTable();
  try {
    const hasAllPacks = await adoptPacks(target.vault, other, chunkIds(chunkKey));
    // An older copy of the vault never had the later points, and must not list them.
    if (!hasAllPacks && !isForeign) return 0;
    await using source = new OpenVault(new Objects(target.vault.objects.store), other);
    if (other.archive) await theirs.load(source.objects, other.archive);
    else await recoverStates(source, { ...target, table: theirs });
  } catch (thrown) {
    // A made-up head must not stop the backup for good. Any other failure is tried again.
    if (!isForeign || errnoOf(thrown) !== Errno.EINVAL) throw thrown;
    return 0;
  }
  const lastOfNode = new Map(
    theirs.points().filter(({ snapshot }) => !snapshot).map(({ node, id }) => [node, id]),
  );
  return importPoints(target.table, theirs, ({ node, id }) => {
    if (!isForeign) return { ageSec };
    // No replica here has a foreign node's last state, so that point must never expire.
    return lastOfNode.get(node) === id ? { ageSec, isForeign, isKept: true } : { ageSec, isForeign };
  });
}
