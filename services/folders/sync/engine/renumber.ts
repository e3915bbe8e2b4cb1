import type { TreeCalls } from "../tree/tree_side.ts";
import type { BaseIndex } from "./base_index.ts";

const NAMES_CHECKED_MAX = 256;
/** Two directories of one volume differ only in their inode numbers, which stay below this. Two salts differ in higher bits. */
const SALT_DIFFERENCE_MIN = 2n ** 32n;

/**
 * Keeps an index valid when its directory in the tree is the same, but all ids have changed.
 *
 * An id is a qid.path: the volume's inode number, XORed with a salt that depends on the home and on the volume's place in the
 * tree. In an index of 0.2.0 it also depends on a device number, which the reboot after an upgrade may change. Without its bases,
 * the folder would take offline edits for conflicts, and would bring deleted files back.
 */
export async function followRenumbering(index: BaseIndex, tree: TreeCalls, identity: string): Promise<void> {
  const before = parseIdentity(index.meta("tree"));
  const now = parseIdentity(identity);
  if (!before || !now || before.replica !== now.replica) return;
  const difference = before.rootId ^ now.rootId;
  if (difference < SALT_DIFFERENCE_MIN) return;

  // The directory may have been replaced as well. Then the ids of its files have not changed in the same way.
  const names = index.children("").slice(0, NAMES_CHECKED_MAX).map(([name]) => name);
  const entries = await tree.stat("", names);
  const isSameDirectory = names.some((name, i) =>
    entries[i]?.id === String(BigInt(index.get(name)!.tree.id) ^ difference)
  );
  if (!isSameDirectory) return;
  index.xorTreeIds(difference);
  index.setMeta("tree", identity);
}

/** Splits `VOLUME AUTHOR ID`. */
function parseIdentity(identity = ""): { replica: string; rootId: bigint } | undefined {
  const match = /^(.+) (\d+)$/.exec(identity);
  return match ? { replica: match[1], rootId: BigInt(match[2]) } : undefined;
}
