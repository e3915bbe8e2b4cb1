/** When an update may delete objects from a vault, which may have the only copy of their contents. The rules are pure. */

/** Smaller packs are stored again together, and so are packs that are less than half in use. */
export const SMALL_PACK_BYTES = 512 * 1024;

export interface LeftoverFacts {
  readonly mayWrite: boolean;
  /** The vault's head is unusable, and this node's last trusted head stands in for it. */
  readonly isRebuilt: boolean;
  /** The update keeps the restore points of a head that it does not go on from. */
  readonly hasPassedOverHead: boolean;
  readonly hasDamage: boolean;
  /** The vault has lost or replaced a head, and a replica with a claim has not been back since. */
  readonly hasStaleClaim: boolean;
}

/**
 * Why the objects that the update's head does not name must stay, or undefined if they may be deleted. Usually an
 * interrupted update has left them behind, but in each of these cases they may still be needed.
 */
export function reasonToKeepLeftovers(
  facts: LeftoverFacts,
): "read-only" | "rebuilding" | "second head" | "damage" | "stale claim" | undefined {
  if (!facts.mayWrite) return "read-only";
  // The rebuild may fail, and the objects of the head that is still in force are not known here.
  if (facts.isRebuilt) return "rebuilding";
  // The other head's restore points need objects that this head does not name yet.
  if (facts.hasPassedOverHead) return "second head";
  // A damaged part of the catalog hides its packs, which then look unused.
  if (facts.hasDamage) return "damage";
  // That replica may have evicted contents to packs that only it knows of.
  if (facts.hasStaleClaim) return "stale claim";
  return undefined;
}

export interface PackFacts {
  readonly bytes: number;
  /** The bytes that the checkpoint or a restore point is known to need. */
  readonly liveBytes: number;
  readonly isDamaged: boolean;
  /** A list of chunks cannot be read, so any pack may have more live bytes than are known. */
  readonly hasUnreadableList: boolean;
  /** Damaged packs stay while they may have the last copy of a chunk, since the owner may yet bring them back. */
  readonly keepsDamaged: boolean;
  /** Another replica has a claim, and has not released this pack. */
  readonly isClaimedByOthers: boolean;
  readonly hasOwnClaim: boolean;
}

/**
 * How a checkpoint treats a pack. Unless it keeps the pack, it first stores the live chunks in other packs. "release"
 * gives up only this replica's claim on the pack, which then waits until the other replicas have released it too.
 */
export function fateOfPack(pack: PackFacts): "keep" | "release" | "delete" {
  if (pack.isDamaged) {
    if (pack.hasUnreadableList && pack.keepsDamaged) return "keep";
  } else {
    const isWellFilled = pack.liveBytes >= Math.max(SMALL_PACK_BYTES, pack.bytes / 2);
    if (isWellFilled || pack.hasUnreadableList) return "keep";
  }
  if (!pack.isClaimedByOthers) return "delete";
  return pack.hasOwnClaim ? "release" : "keep";
}
