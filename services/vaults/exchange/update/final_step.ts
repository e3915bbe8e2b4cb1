/** The vault and the replica after they have exchanged their records. */
export interface FinalFacts {
  readonly mayWrite: boolean;
  /** This replica may replace the vault's state with its own. */
  readonly mayCheckpoint: boolean;
  /** The vault's log has all of the replica's records. */
  readonly isLogComplete: boolean;
  /** The vault's head is unusable, and this node's last trusted head stands in for it. */
  readonly isRebuilt: boolean;
  /** The objects that were found damaged are not those that the head lists as damaged. */
  readonly hasDamageChanged: boolean;
  /** That damage has been reported, and must be repaired. */
  readonly needsRepair: boolean;
  /** The catalog has the parts of two heads, and may name packs that are gone. */
  readonly hasMergedCatalog: boolean;
  /** The vault has restore points now, but its checkpoint is still of an earlier format. */
  readonly hasOldFormatCheckpoint: boolean;
  /** The head's settings have changed. */
  readonly isHeadDue: boolean;
  /** Whether expired points, or the size or age of the log, call for a checkpoint. Asked only if the log is complete. */
  isCleanupDue(): boolean;
}

export interface FinalStep {
  /** Only a checkpoint drops packs. */
  readonly writes: "checkpoint" | "head" | "nothing";
  /** The vault needs a checkpoint that this replica may not write, so the update fails after its write. */
  readonly waitsForOtherNode: boolean;
}

/** Decides how an update ends. */
export function finalStep(facts: FinalFacts): FinalStep {
  const needsCheckpoint = !facts.isLogComplete || facts.needsRepair;
  const isOutdated = facts.hasOldFormatCheckpoint || facts.hasMergedCatalog || facts.hasDamageChanged;
  if (facts.mayCheckpoint && (needsCheckpoint || isOutdated || facts.isCleanupDue())) {
    return { writes: "checkpoint", waitsForOtherNode: false };
  }
  // The head that stands in for an unusable one may name objects that are gone.
  const writesHead = facts.mayWrite && facts.isHeadDue && !facts.isRebuilt;
  return { writes: writesHead ? "head" : "nothing", waitsForOtherNode: needsCheckpoint };
}
