import { MERGE_BYTES_MAX } from "../../../../state/tree/mod.ts";
import type { Replaced } from "../types.ts";
import { undoesEdit, undoesUnreadEdit } from "./undoes_edit.ts";
import { hashOf } from "../entry.ts";
import type { VolumeAccess } from "./tree_access.ts";

/** The part of a file's base that describes its incoming version, and the versions that this has replaced. */
export interface Incoming {
  readonly tree: { readonly id: string };
  readonly size: number;
  readonly hashes: string;
  readonly replaced?: readonly Replaced[];
  /** The folder's file was read by another thread or process than the folder's Worker. */
  readonly isRead: boolean;
}

/** The folder's file that is about to be sent. `digest` is as in `Replaced`. */
export interface Saved {
  readonly digest: string;
  readonly bytes: Uint8Array | undefined;
}

/** Whether a program on this machine is known to have read the version that a save undoes. */
export type Undone = "read" | "unread";

/**
 * Defined if the save undoes the edits that arrived with `base`. For a binary file or a long text, only a return to exactly the
 * earlier contents can be seen.
 */
export async function undoneArrival(
  volume: VolumeAccess,
  node: object,
  base: Incoming,
  saved: Saved,
): Promise<Undone | undefined> {
  // The lock's command began after the edit had arrived, so its write is not stale, whatever it contains.
  if (volume.lockedFiles(node, "tree", [""]) > 0) return undefined;
  const { replaced = [] } = base;
  const isRead = base.isRead && !volume.readsFromFolders(node) || volume.wasRead(node);
  const isUndone = replaced.some(({ digest }) => digest === saved.digest) ||
    await undoesText(volume, base, saved, isRead);
  if (!isUndone) return undefined;
  return isRead ? "read" : "unread";
}

async function undoesText(
  volume: VolumeAccess,
  base: Incoming,
  { bytes }: Saved,
  isRead: boolean,
): Promise<boolean> {
  const saved = bytes && comparableText(bytes);
  if (saved === undefined) return false;
  const incoming = await textOf(volume, { id: base.tree.id, size: base.size, digest: hashOf(base.hashes) });
  if (incoming === undefined) return false;
  for (const replaced of base.replaced ?? []) {
    const before = await textOf(volume, replaced);
    if (before === undefined) continue;
    if (undoesEdit(before, incoming, saved) || !isRead && undoesUnreadEdit(before, incoming, saved)) {
      return true;
    }
  }
  return false;
}

async function textOf(volume: VolumeAccess, { id, size, digest }: Replaced): Promise<string | undefined> {
  for (const bytes of await volume.pastVersions(Number(id), size)) {
    if (hashOf(hashOf(bytes)) === digest) return comparableText(bytes);
  }
}

/** The texts are only compared, so any encoding with ASCII's line breaks will do. Bytes that are not UTF-8 all count as equal. */
function comparableText(bytes: Uint8Array): string | undefined {
  return bytes.length > MERGE_BYTES_MAX || bytes.includes(0) ? undefined : new TextDecoder().decode(bytes);
}
