import { Errno, ignoreErrno, NineError } from "../../../../../os/mod.ts";
import { blocksOf, hashLike } from "../../block_hashes.ts";
import { BLOCK_BYTES, split } from "../../entry.ts";
import { findInTree } from "../find_in_tree.ts";
import type { Pass } from "../pass.ts";
import { type Name, recorded, type Seen, seeTree, treeHashes } from "../seen.ts";
import { treeBlock } from "../tree_block.ts";
import { type Base, UNREAD } from "../../bases/base_index.ts";
import { readSendNotes, removeSendNotes, type SendNote } from "../../bases/send_notes.ts";

/** Records the sends that reached the tree but not the index. They would otherwise look like another writer's changes. */
export async function recoverSends(pass: Pass): Promise<void> {
  const { index } = pass.options;
  const notes = readSendNotes(index);
  for (const note of notes) {
    await recover(pass, note).catch((thrown) => {
      // A file that cannot be checked keeps its old base. EBADF: the volume is closed, so the next pass tries again.
      if (!(thrown instanceof NineError) || thrown.errno === Errno.EBADF) throw thrown;
    });
    await pass.yieldIfDue();
  }
  if (notes.length > 0) await pass.commit();
  removeSendNotes(index);
}

async function recover(pass: Pass, note: SendNote): Promise<void> {
  if (note.isRename) return await recoverRename(pass, note.path);
  await recoverCompleteSend(pass, note);
  if (note.isPatch && note.base) await recoverPartialPatch(pass, note.path, note.base);
}

/** Without its base, a renamed file that was also edited would be in conflict with its own earlier version. */
async function recoverRename(pass: Pass, path: string): Promise<void> {
  const { index } = pass.options;
  const entry = await findInTree(pass, path);
  if (entry === undefined) return;
  for (const from of index.pathsOf("tree", entry.id)) {
    if (from === path || (await findInTree(pass, from))?.id === entry.id) continue;
    const base = index.get(from)!;
    index.move(from, path);
    // The rename may hide an edit, so the file is read again.
    if (base.kind === "file") index.set(path, { ...base, folder: { ...base.folder, stamp: "" } });
    return;
  }
}

async function recoverCompleteSend(pass: Pass, { path, base }: SendNote): Promise<void> {
  const { tree, index } = pass.options;
  const [dir, last] = split(path);
  const [entry] = await tree.stat(dir, [last]);
  if (!base && !entry) return index.forget(path);
  if (!base || entry?.kind !== base.kind || entry.mtime !== base.tree.mtime) return;
  if (entry.kind === "file" && entry.size !== base.size) return;
  const name = { path, folder: undefined, tree: entry, base };
  const seen = await seeTree(pass, name);
  // In a thin folder, a later edit may have destroyed the bytes that were sent.
  const isSent = await pass.options.thin.hasSent(path, entry, base.folder.mtime);
  if (!isSent && await treeHashes(pass, name, seen) !== base.hashes) return;
  // The stamp stays empty, so that the walk finds attributes that others have changed since.
  index.set(path, { ...base, tree: { ...base.tree, id: seen.entry.id, version: seen.entry.version } });
}

/**
 * A patch that was cut short leaves old and new blocks in one file, or new contents with a wrong time. As another writer's
 * edit, that would be copied into the folder. So it becomes the base, and the folder's file or its removal replaces it.
 */
async function recoverPartialPatch(pass: Pass, path: string, planned: Base): Promise<void> {
  const { index } = pass.options;
  const base = index.get(path);
  const found = await findInTree(pass, path);
  if (!found || base?.tree.id !== found.id || base.tree.version === found.version) return;
  const name = { path, folder: undefined, tree: found, base };
  const seen = await seeTree(pass, name);
  const hashes = await treeHashes(pass, name, seen);
  if (hashes === base.hashes || !await isPartOfPatch(pass, name, { ...seen, hashes }, planned)) return;
  const { size, version, mtime } = seen.entry;
  index.set(path, {
    kind: "file",
    size,
    hashes,
    folder: { ...base.folder, stamp: "", mtime },
    tree: { ...base.tree, stamp: "", version, mtime },
  });
}

/** Whether the volume's file has only blocks of the last synced version and of the planned one, and so no other writer's edit. */
async function isPartOfPatch(pass: Pass, name: Name, seen: Seen, planned: Base): Promise<boolean> {
  const base = name.base!;
  const { size } = seen.entry;
  if (size < Math.min(base.size, planned.size)) return false;
  const inTree = blocksOf(seen.hashes);
  const before = blocksOf(base.hashes);
  const after = blocksOf(planned.hashes);
  const last = after.length - 1;
  // A patch shortens the file after its writes. Until then, old bytes follow the new ones in their last block.
  if (size === base.size && size > planned.size && inTree[last] !== before[last]) {
    const [bytes] = await treeBlock(pass, name, seen, last);
    const written = bytes.subarray(0, planned.size - last * BLOCK_BYTES);
    inTree[last] = hashLike(after[last], last, written, pass.options.keys.idOf);
  }
  return inTree.every((hash, block) => hash === before[block] || hash === after[block]);
}

/**
 * Records a send that a power cut made the index forget, if the user has since removed the file from a thin folder. Otherwise
 * the sent version would win over the removal, and all folders would wait for contents that nobody has. Returns whether it did.
 */
export async function recoverRemovedSend(pass: Pass, name: Name): Promise<boolean> {
  const { thin, tree, index } = pass.options;
  const { path, folder, base } = name;
  if (folder || base?.kind !== "file" || !await thin.hasSent(path, name.tree!)) return false;
  const seen = await seeTree(pass, name);
  const { entry, xattrs } = seen;
  // A version that can still be read comes back, because the power cut itself may have removed the file.
  if (await ignoreErrno(["EIO"], treeHashes(pass, name, seen)) !== undefined) return false;
  index.set(path, {
    kind: "file",
    size: entry.size,
    hashes: UNREAD,
    content: (await tree.contentOf(entry))?.toBase64(),
    folder: { ...base.folder, stamp: UNREAD },
    tree: recorded(entry, xattrs),
  });
  return true;
}
