import { Buffer } from "node:buffer";
import { isSameId } from "../../../../state/chunks/mod.ts";
import { ignoreErrno } from "../../../../os/mod.ts";
import { attempt } from "../disk/disk.ts";
import { BLOCK_BYTES, blockCount, hashOf } from "../entry.ts";
import type { ChunkAt } from "../tree/tree_access.ts";
import type { Entry, Loaded } from "../types.ts";
import type { Pass } from "./pass.ts";
import type { LocalFile } from "../disk/local_file.ts";

/** Reads a block of the tree's file. An absent one is not fetched if the folder's file has chunks with the same ids. */
export async function treeBlock(
  pass: Pass,
  { path, folder }: { readonly path: string; readonly folder: Entry | undefined },
  { entry, isAbsent }: Loaded,
  block: number,
  into?: Uint8Array,
): ReturnType<Pass["readBlock"]> {
  const chunks = isAbsent && folder?.kind === "file" &&
    await pass.options.tree.absentChunks(path, entry, block);
  const bytes = chunks && attempt(() => fromFolder(pass, path, chunks, block * BLOCK_BYTES, entry.size));
  return bytes ? [bytes, []] : await pass.readBlock(path, entry, block, into);
}

/** The hashes of the leading blocks that an interrupted transfer has left correctly in `partial`. It cuts off the rest. */
export async function resumedBlocks(
  pass: Pass,
  path: string,
  entry: Entry,
  partial: LocalFile,
): Promise<string[]> {
  if (partial.entry.size === 0) return [];
  // While the source is away, this fails at once, and spares each retry from reading all that has arrived.
  await pass.readBlock(path, entry, blockCount(entry.size) - 1);
  const hashes = await equalBlocks(pass, path, entry, partial);
  partial.truncate(hashes.length * BLOCK_BYTES);
  return hashes;
}

/** The hashes of the leading blocks in which a temporary file equals the tree's file. */
export async function equalBlocks(
  pass: Pass,
  path: string,
  entry: Entry,
  partial: LocalFile,
): Promise<string[]> {
  const hashes: string[] = [];
  for (let block = 0; block < blockCount(entry.size); block++) {
    const chunks = await pass.options.tree.absentChunks(path, entry, block);
    const right = chunks
      ? attempt(() => fromFolder(pass, partial.path, chunks, block * BLOCK_BYTES, entry.size))
      : (await pass.readBlock(path, entry, block))[0];
    const found = attempt(() => partial.readBlock(block, entry.size));
    if (!right || !found || Buffer.compare(right, found) !== 0) break;
    hashes.push(hashOf(right));
    await pass.yieldIfDue(BLOCK_BYTES);
  }
  return hashes;
}

/** Whether the folder's file is known to have the bytes of a file that the volume lacks in part or in full. */
export async function isInFolder(pass: Pass, path: string, entry: Entry): Promise<boolean> {
  using file = pass.options.disk.open(path);
  const lacking = { entry, xattrs: [], isAbsent: true };
  for (let block = 0; block < blockCount(entry.size); block++) {
    const read = await ignoreErrno(["EIO"], treeBlock(pass, { path, folder: file.entry }, lacking, block));
    if (!read || Buffer.compare(read[0], file.readBlock(block, entry.size)) !== 0) return false;
    await pass.yieldIfDue();
  }
  return true;
}

function fromFolder(
  { options: { disk, keys } }: Pass,
  path: string,
  chunks: readonly ChunkAt[],
  start: number,
  size: number,
): Uint8Array | undefined {
  using file = disk.open(path);
  const bytes = new Uint8Array(Math.min(BLOCK_BYTES, size - start));
  for (const { id, offset, length } of chunks) {
    const chunk = file.readAt(offset, new Uint8Array(length));
    if (!isSameId(keys.idOf(chunk), id)) return undefined;
    bytes.set(
      chunk.subarray(Math.max(0, start - offset), start + bytes.length - offset),
      Math.max(0, offset - start),
    );
  }
  return bytes;
}
