/**
 * Reads a file that a program keeps writing. Its stamp changes all the time, so a second read takes its place: if both find
 * the same bytes, the file began with those bytes at one moment. That is so for a log, to which a program only appends.
 */
import { blocksOf, hashLike } from "../../block_hashes.ts";
import { attempt } from "../../disk/disk.ts";
import type { LocalFile } from "../../disk/local_file.ts";
import { fillPart } from "../send/ingest.ts";
import type { Pass } from "../pass.ts";
import { hashBlocks, readBeginning, type Seen } from "../seen.ts";
import type { ReadContents } from "../send/send.ts";
import { BLOCK_BYTES, blockCount, changedMeanwhile } from "../../entry.ts";

export interface BusyRead {
  /** The hashes of the volume's version, if a few changed blocks may be written into that. */
  readonly patchable: string | undefined;
  /** Whether the bytes are wanted even if they have changed during the read. */
  readonly takesUnfinished: boolean;
}

export interface BusyCopy {
  /** The file as it was when the read began, with the hashes of the bytes that were read. */
  readonly local: Seen;
  readonly contents: ReadContents;
  readonly isComplete: boolean;
}

/** Throws ESTALE if the file shrinks, or if its bytes change and an unfinished copy is not wanted. */
export async function readBusy(pass: Pass, path: string, wanted: BusyRead): Promise<BusyCopy> {
  const { disk, thin, tree } = pass.options;
  using file = disk.open(path);
  const { entry } = file;
  if (entry.kind !== "file") throw changedMeanwhile(path);
  const attributes = file.syncedAttributes();
  const isOpen = file.isOpenForWriting();
  const copyOf = (hashes: string, contents: ReadContents, isComplete: boolean): BusyCopy => ({
    local: { entry, ...attributes, hashes, isOpen, isRacy: true },
    contents,
    isComplete,
  });

  // The next rewrite would often come while the volume takes the bytes, so both reads of a small file come first.
  const small = entry.size <= BLOCK_BYTES ? attempt(() => readBeginning(file)) : undefined;
  if (small) {
    const { part, hashes } = await fillPart(pass, path, entry, undefined, ReadableStream.from([small]));
    return copyOf(hashes, { part }, true);
  }

  const source = thin.sourceOf(disk, path, entry);
  // Reading wears no disk, so nothing is written that would probably be thrown away.
  if (!source && (wanted.patchable !== undefined || !wanted.takesUnfinished)) {
    const { hashes, changed } = await hashBlocks(
      pass,
      path,
      entry,
      wanted.patchable,
      blocksAsRead(pass, file),
    );
    const isSteady = await stillHas(pass, file, hashes!);
    if (!isSteady && !wanted.takesUnfinished) throw changedMeanwhile(path);
    if (isSteady && changed && wanted.patchable !== undefined) {
      return copyOf(hashes!, { blocks: changed }, true);
    }
  }

  const { part, hashes } = await fillPart(pass, path, entry, source, blocksAsRead(pass, file));
  try {
    const isComplete = await stillHas(pass, file, hashes);
    if (!isComplete && !wanted.takesUnfinished) throw changedMeanwhile(path);
    // The volume will read the bytes from the file that has this name.
    if (source && disk.stat(path)?.id !== entry.id) throw changedMeanwhile(path);
    return copyOf(hashes, { part }, isComplete);
  } catch (thrown) {
    await tree.dropPart(part);
    throw thrown;
  }
}

/** Whether the file still begins with the bytes that have these hashes. */
async function stillHas(pass: Pass, file: LocalFile, hashes: string): Promise<boolean> {
  // Writes through a mapping need not change the stamp, so even an unchanged one proves nothing here.
  const expected = blocksOf(hashes);
  let block = 0;
  for await (const bytes of blocksAsRead(pass, file)) {
    if (hashLike(expected[block], block, bytes, pass.options.keys.idOf) !== expected[block]) return false;
    block++;
  }
  return true;
}

/** The blocks up to the size that the file had when it was opened. Each is valid until the next. */
async function* blocksAsRead(pass: Pass, file: LocalFile): AsyncGenerator<Uint8Array> {
  const { size } = file.entry;
  const buffer = new Uint8Array(BLOCK_BYTES);
  for (let block = 0; block < blockCount(size); block++) {
    const bytes = file.readBlock(block, size, buffer);
    yield bytes;
    await pass.yieldIfDue(bytes.length);
  }
}
