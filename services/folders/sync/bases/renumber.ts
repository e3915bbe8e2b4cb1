import type { TreeCalls, TreeRoot } from "../tree/tree_side.ts";
import type { BaseIndex } from "./base_index.ts";

const NAMES_CHECKED_MAX = 256;
/** Two directories of one volume differ only in their inode numbers, which stay below this. Two salts differ in higher bits. */
const SALT_DIFFERENCE_MIN = 2n ** 32n;

/**
 * Keeps an index valid when its directory in the tree is the same, but all ids have changed.
 *
 * An id is a qid.path: the volume's inode number, XORed with a salt that depends on the home and on the volume's place in the
 * tree. In an index that 0.2.0 has stored it also depends on a device number, which the reboot after an upgrade may change. Without its bases,
 * the folder would take offline edits for conflicts, and would bring deleted files back.
 */
export async function followRenumbering(index: BaseIndex, tree: TreeCalls, root: TreeRoot): Promise<void> {
  const { identity } = root;
  if (index.meta("tree") === identity) return;
  const difference = idDifference(index, root);
  if (difference === undefined) return;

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

/**
 * The bits in which the tree's ids differ from those of an index, or undefined if the index cannot be that of this directory.
 *
 * A copied volume writes as a new author. The index still holds for it if the copy has every operation that the index knows of.
 * That is so after a move to another disk and on a cloned machine, but not for an older backup.
 */
export function idDifference(index: BaseIndex, { identity, original }: TreeRoot): bigint | undefined {
  const before = parseIdentity(index.meta("tree"));
  const now = parseIdentity(identity);
  if (!before || !now || before.volume !== now.volume) return undefined;
  const lastSynced = Number(index.meta("position")?.split(" ")[1]);
  const isCompleteCopy = original?.author === before.author && original.lastOperation >= lastSynced;
  if (before.author !== now.author && !isCompleteCopy) return undefined;
  const difference = before.rootId ^ now.rootId;
  return difference === 0n || difference >= SALT_DIFFERENCE_MIN ? difference : undefined;
}

/** Splits `VOLUME AUTHOR ID`. */
function parseIdentity(identity = ""): { volume: string; author: string; rootId: bigint } | undefined {
  const match = /^(.+) (\S+) (\d+)$/.exec(identity);
  return match ? { volume: match[1], author: match[2], rootId: BigInt(match[3]) } : undefined;
}
