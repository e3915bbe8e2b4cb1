/**
 * A file is damaged if its contents differ from its base although its stamp does not. The base remembers that, so it outlasts
 * a restart, a rename and a chmod. Such a base has no stamp for the tree, so that every scan looks at the file.
 */
import { blocksOf } from "../block_hashes.ts";
import type { Damage, Entry } from "../types.ts";
import type { Base, BaseIndex } from "./base_index.ts";

/** In place of hashes: another reader has found a mismatch, and the folder has not read the file since. */
export const SUSPECTED = "suspected";

/** Judges a file by its hashes. `isStampProof`: no program can have changed it without changing its stamp. */
export function damageOf(
  base: Base,
  entry: Entry,
  hashes: string,
  isStampProof: boolean,
): Damage | undefined {
  if (base.kind !== "file" || hashes === base.hashes) return undefined;
  if (hashes === base.damaged || isStampProof && entry.stamp === base.folder.stamp) return "damaged";
  if (base.damaged === undefined) return undefined;
  if (base.damaged === SUSPECTED) return looksUnwritten(base, entry) ? "damaged" : undefined;
  const good = blocksOf(base.hashes);
  const bad = blocksOf(base.damaged);
  return blocksOf(hashes).some((hash, i) => hash === bad[i] && hash !== good[i]) ? "edited" : undefined;
}

/** Whether it is the base's file, with the base's size and mtime. */
export function looksUnwritten({ size, folder }: Base, entry: Entry): boolean {
  return entry.id === folder.id && entry.size === size && entry.mtime === folder.mtime;
}

/** Has a file read when its path is next looked at. Returns false if it is suspected or damaged already. */
export function suspect(index: BaseIndex, path: string): boolean {
  const base = index.get(path);
  if (base?.kind !== "file" || base.damaged !== undefined) return false;
  index.set(path, { ...base, damaged: SUSPECTED, tree: { ...base.tree, stamp: "" } });
  return true;
}

/** Makes the damage an ordinary edit. */
export function acceptDamage(index: BaseIndex, path: string): void {
  const base = index.get(path);
  if (base) index.set(path, { ...base, damaged: undefined, folder: { ...base.folder, stamp: "" } });
}
