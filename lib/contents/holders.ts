/**
 * The share of a volume's contents that a copy or a vault is known to hold:
 *
 * - `whole`: the current files and their history, in packs that no other program changes.
 * - `thin`: the current files, the large ones only in a synced folder.
 * - `cached`: the current files, by an answer just now. It has not promised to keep them.
 * - `thin-incomplete`: a thin copy whose folder is away or lacks files.
 * - `on-demand` and `bounded`: whatever it has read lately.
 * - `lacking`: it should be whole, but some contents are missing.
 */
export type Held = "whole" | "thin" | "cached" | "thin-incomplete" | "on-demand" | "bounded" | "lacking";

/** `history` is the earlier versions and deleted files. Whoever supplies those supplies the current files too. */
export type Need = "current files" | "history";

export interface Holder {
  readonly holds: Held;
}

const SUPPLIED: Record<Held, readonly Need[]> = {
  whole: ["current files", "history"],
  thin: ["current files"],
  cached: ["current files"],
  "thin-incomplete": [],
  "on-demand": [],
  bounded: [],
  lacking: [],
};

/** Whether the holder has all of `need`. One that may happen to have a part of it does not count. */
export function canSupply({ holds }: Holder, need: Need): boolean {
  return SUPPLIED[holds].includes(need);
}

export function suppliersOf<T extends Holder>(holders: readonly T[], need: Need): T[] {
  return holders.filter((holder) => canSupply(holder, need));
}

/** Whether deleting a copy may lose some of `need`, since none of the `others` has all of it. */
export function isLastCopy(others: readonly Holder[], need: Need): boolean {
  return suppliersOf(others, need).length === 0;
}

/** Whether the holder keeps its large files in a folder, be that complete or not. */
export function isThin({ holds }: Holder): boolean {
  return holds === "thin" || holds === "thin-incomplete";
}

/**
 * Whether only this replica is known to have an old version, which lasted from record `since` to `until`.
 * `backedUp` lists, in ascending order, the records whose trees are restore
 * points in a vault. A peer does not count: nothing tells how much history it keeps, and a thin one may have overwritten its file.
 */
export function isLastCopyOfVersion(
  { since, until }: { readonly since: number; readonly until: number },
  backedUp: readonly number[],
): boolean {
  return (backedUp.find((record) => record >= since) ?? Infinity) >= until;
}
