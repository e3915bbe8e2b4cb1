import { isStampProof } from "../bases/content_checks.ts";
import { damageOf, looksUnwritten, suspect } from "../bases/damage.ts";
import { noteSilentEdit } from "../bases/silent_edits.ts";
import { hasCuts, hashLike } from "../block_hashes.ts";
import type { Damage } from "../types.ts";
import type { Pass } from "./pass.ts";
import type { Name, Seen } from "./seen.ts";

/** Judges the folder's file, and keeps the result in its base. `local` has its hashes. */
export function checkDamage(pass: Pass, { path, base }: Name, local: Seen): Damage | undefined {
  if (base === undefined) return undefined;
  const { disk, index, keys } = pass.options;
  const { entry, bytes, isOpen } = local;
  const hashes = local.hashes!;
  // A small file is hashed in one piece, but its base may have cuts.
  const isIntact = hashes === base.hashes ||
    bytes !== undefined && hasCuts(base.hashes) && hashLike(base.hashes, 0, bytes, keys.idOf) === base.hashes;
  // Writes through a mapping need not change the stamp.
  const damage = isIntact ? undefined : damageOf(base, entry, hashes, !isOpen && isStampProof(disk, entry));
  if (!isIntact && !damage && !isOpen && base.folder.stamp !== "" && looksUnwritten(base, entry)) {
    noteSilentEdit(index, path, Date.now());
  }
  if (damage === undefined && base.damaged !== undefined) index.set(path, { ...base, damaged: undefined });
  if (damage !== "damaged") return damage;

  // With the present stamp, later scans need not read the file. Its attributes are compared once it is mended.
  const stamp = local.isRacy ? "" : entry.stamp;
  if (hashes !== base.damaged || stamp !== base.folder.stamp) {
    const folder = { ...base.folder, id: entry.id, stamp };
    index.set(path, { ...base, damaged: hashes, folder, tree: { ...base.tree, stamp: "" } });
  }
  if (hashes !== base.damaged && entry.nlink > 1) {
    for (const other of index.pathsOf("folder", entry.id)) suspectPath(pass, other);
  }
  return damage;
}

/** Has the next pass read a file whose contents may be damaged. */
export function suspectPath({ options: { index, mark } }: Pass, path: string): void {
  if (suspect(index, path)) mark(path, 0);
}
