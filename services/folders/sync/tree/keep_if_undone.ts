import { mergeableText } from "../../../../state/tree/mod.ts";
import type { Replaced } from "../types.ts";
import { undoesEdit } from "./undoes_edit.ts";
import { hashOf } from "../entry.ts";
import type { VolumeAccess } from "./tree_access.ts";

/** The part of a file's base that describes its incoming version, and the versions that this has replaced. */
export interface Incoming {
  readonly tree: { readonly id: string };
  readonly size: number;
  readonly hashes: string;
  readonly replaced?: readonly Replaced[];
}

/** The folder's file that is about to be sent. `digest` is as in `Replaced`. */
export interface Saved {
  readonly digest: string;
  readonly bytes: Uint8Array | undefined;
}

/**
 * Has history keep the tree's file, which is as `base` has it, if the save undoes the edits that arrived with it. Returns the
 * number of the kept version. For a binary file or a long text, only a return to exactly the earlier contents can be seen.
 */
export async function keepIfUndone(
  volume: VolumeAccess,
  node: object,
  base: Incoming,
  saved: Saved,
): Promise<number | undefined> {
  const { replaced = [] } = base;
  const isUndone = replaced.some(({ digest }) => digest === saved.digest) ||
    await undoesText(volume, base, saved);
  return isUndone ? await volume.keepVersion(node) : undefined;
}

async function undoesText(volume: VolumeAccess, base: Incoming, { bytes }: Saved): Promise<boolean> {
  const saved = bytes && mergeableText(bytes);
  if (saved === undefined) return false;
  const incoming = await textOf(volume, { id: base.tree.id, size: base.size, digest: hashOf(base.hashes) });
  if (incoming === undefined) return false;
  for (const replaced of base.replaced ?? []) {
    const before = await textOf(volume, replaced);
    if (before !== undefined && undoesEdit(before, incoming, saved)) return true;
  }
  return false;
}

async function textOf(volume: VolumeAccess, { id, size, digest }: Replaced): Promise<string | undefined> {
  for (const bytes of await volume.pastVersions(Number(id), size)) {
    if (hashOf(hashOf(bytes)) === digest) return mergeableText(bytes);
  }
}
