import type { Held } from "./holders.ts";

/** How a copy of a volume stores contents. With no flag set, it stores all of them in its own packs. */
export interface StorageMode {
  /** It fetches contents only when they are read. A bounded copy is on demand, and so is one with only a thin subfolder. */
  readonly isOnDemand: boolean;
  /** Its large files are only in its synced folders. */
  readonly isThin?: boolean;
  /** It evicts contents to stay within a cache limit. */
  readonly isBounded?: boolean;
}

/** Whether the copy's own packs are meant to have all contents. Caches evict only to such a copy, or to a vault. */
export function storesEverything({ isOnDemand, isThin }: StorageMode): boolean {
  return !isOnDemand && !isThin;
}

/** Whether the copy fetches the contents of current files without waiting for a read. */
export function fetchesByItself({ isOnDemand }: StorageMode): boolean {
  return !isOnDemand;
}

/**
 * Whether contents that the copy lacks may be lost. A copy on demand has left them with another holder, but a program can
 * overwrite the only copy in a thin folder.
 */
export function mayHaveLost({ isOnDemand, isThin = false }: StorageMode): boolean {
  return isThin || !isOnDemand;
}

/** The contents that other nodes can count on in this copy. `isComplete`: it has all the contents that its mode asks for. */
export function heldBy({ isOnDemand, isThin, isBounded }: StorageMode, isComplete: boolean): Held {
  if (isThin) return isComplete ? "thin" : "thin-incomplete";
  if (isOnDemand) return isBounded ? "bounded" : "on-demand";
  return isComplete ? "whole" : "lacking";
}
