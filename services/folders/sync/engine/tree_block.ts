import { isSameId } from "../../../../state/chunks/mod.ts";
import { attempt } from "../disk/disk.ts";
import { BLOCK_BYTES } from "../entry.ts";
import type { ChunkAt } from "../tree/tree_access.ts";
import type { Entry, Loaded } from "../types.ts";
import type { Pass } from "./pass.ts";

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
