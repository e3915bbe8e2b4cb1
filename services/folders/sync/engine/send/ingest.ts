/** Reads a folder's file into the volume. Each byte is read, cut, hashed and written once. */
import { crc32 } from "node:zlib";
import { Cutter } from "../../../../../state/chunks/mod.ts";
import {
  type Chunks,
  type ChunkSource,
  type SpoolWriter,
  TableWriter,
} from "../../../../../state/ingest/mod.ts";
import { Errno, withoutStack } from "../../../../../os/mod.ts";
import { BlockHashes, isHashOfZeros } from "../../block_hashes.ts";
import { BLOCK_BYTES, blockCount, changedMeanwhile, hashOf } from "../../entry.ts";
import type { Entry } from "../../types.ts";
import type { Pass, Spool } from "../pass.ts";
import { c } from "../../../../../os/libc/mod.ts";

/**
 * Each spool of a large file becomes a version of its hidden part, which other nodes fetch meanwhile. They walk all chunks
 * of each version, so the spools grow with the file.
 */
const SPOOL_BYTES_MIN = 32 << 20;
const SPOOL_BYTES_MAX = 256 << 20;

const spareBuffers: Uint8Array<ArrayBuffer>[] = [];

/** Adds a file to a spool that others share. `bytes` are its contents, if they have been read and hashed. Then `hashes` stays empty. */
export async function addToSpool(
  pass: Pass,
  writer: SpoolWriter,
  path: string,
  entry: Entry,
  bytes: Uint8Array | undefined,
): Promise<{ chunks: Chunks; hashes: string }> {
  const { cutter, hashes } = cutterFor(pass, entry, () => writer, { isHashed: bytes !== undefined });
  try {
    for await (const block of bytes ? [bytes] : blocksOfFile(pass, path, entry)) cutter.write(block);
    cutter.finish();
  } catch (thrown) {
    writer.discard();
    throw thrown;
  }
  return { chunks: writer.take(), hashes: hashes.joined };
}

/** Cuts and hashes a file of a thin folder. `onFull` takes the tables of a large file, except for the last one. */
export async function listChunks(
  pass: Pass,
  source: ChunkSource,
  entry: Entry,
  onFull?: (chunks: Chunks) => Promise<void>,
  blocks: AsyncIterable<Uint8Array> = blocksOfFile(pass, source.path, entry),
): Promise<{ chunks: Chunks; hashes: string }> {
  const writer = new TableWriter(source);
  const { cutter, hashes } = cutterFor(pass, entry, () => writer);
  using file = pass.options.disk.open(source.path);
  // The version must not survive a power cut that its bytes do not. A file system that cannot sync is still read.
  const synced = c.fdatasyncInThread(file.fd);
  try {
    let listed = 0;
    for await (const block of blocks) {
      if (onFull && writer.bytes >= spoolBytesAfter(listed)) {
        listed += writer.bytes;
        await onFull(writer.take());
      }
      cutter.write(block);
    }
    cutter.finish();
  } finally {
    await synced;
  }
  return { chunks: writer.take(), hashes: hashes.joined };
}

function spoolBytesAfter(bytes: number): number {
  return Math.min(Math.max(SPOOL_BYTES_MIN, bytes / 4), SPOOL_BYTES_MAX);
}

/** Fills a temporary file in the tree, and returns its name. With a `source`, the bytes stay in the folder. */
export async function fillPart(
  pass: Pass,
  path: string,
  entry: Entry,
  source?: ChunkSource,
  blocks: AsyncIterable<Uint8Array> = blocksOfFile(pass, path, entry),
): Promise<{ part: string; hashes: string }> {
  const { tree } = pass.options;
  const part = await tree.beginPart(path, entry.size);
  try {
    if (source) {
      const { chunks, hashes } = await listChunks(
        pass,
        source,
        entry,
        (full) => tree.appendToPart(part, full, true),
        blocks,
      );
      await tree.appendToPart(part, chunks, false);
      return { part, hashes };
    }
    const writer = await pass.openSpool(entry.size);
    return {
      part,
      hashes: await (writer ? bySpools(pass, part, blocks, entry, writer) : byWrites(pass, part, blocks)),
    };
  } catch (thrown) {
    await tree.dropPart(part);
    throw thrown;
  }
}

async function bySpools(
  pass: Pass,
  part: string,
  blocks: AsyncIterable<Uint8Array>,
  entry: Entry,
  writer: Spool,
): Promise<string> {
  const { tree } = pass.options;
  const { cutter, hashes } = cutterFor(pass, entry, () => writer);
  let appending: Promise<void> | undefined;
  const append = async (isMore: boolean) => {
    await writer.finish();
    await writer.close();
    await appending;
    // The disk syncs this spool while the next one is filled.
    appending = tree.appendToPart(part, writer.take(), isMore);
    // The next wait for it throws the error.
    appending.catch(() => {});
  };
  try {
    let spooled = 0;
    let bytesMax = SPOOL_BYTES_MIN;
    for await (const block of blocks) {
      if (writer.bytes >= Math.min(bytesMax, writer.bytesMax)) {
        spooled += writer.bytes;
        bytesMax = spoolBytesAfter(spooled);
        await append(true);
        const next = await pass.openSpool(Math.min(bytesMax, entry.size - spooled));
        if (next === undefined) throw withoutStack(Errno.ENOSPC, "The volume's disk is full");
        writer = next;
      }
      cutter.write(block);
      await writer.startWriting();
    }
    cutter.finish();
    await append(false);
    await appending;
    return hashes.joined;
  } finally {
    // Its error, or an earlier one, is being thrown already.
    await appending?.catch(() => {});
    await writer.close();
    await tree.releaseSpool(writer.spool);
  }
}

/** For a disk that is nearly full. Blocks of zeros become holes. */
async function byWrites(
  { options: { tree, longPath } }: Pass,
  part: string,
  blocks: AsyncIterable<Uint8Array>,
): Promise<string> {
  let hashes = "";
  let offset = 0;
  for await (const block of blocks) {
    const hash = hashOf(block);
    if (!isHashOfZeros(hash)) await tree.writePart(part, offset, block.slice(), longPath);
    hashes += hash;
    offset += block.length;
  }
  return hashes;
}

function cutterFor(
  { options: { keys: { gear, idOf } } }: Pass,
  { size }: Entry,
  writer: () => Pick<SpoolWriter, "chunk" | "hole">,
  { isHashed = false } = {},
): { cutter: Cutter; hashes: BlockHashes } {
  const hashes = new BlockHashes(size, idOf);
  const cutter = new Cutter(gear, {
    data(bytes) {
      const id = idOf(bytes);
      writer().chunk(id, bytes);
      if (!isHashed) hashes.chunk(bytes, id);
    },
    hole(length) {
      writer().hole(length);
      if (!isHashed) hashes.hole(length);
    },
  });
  return { cutter, hashes };
}

/** Each block is valid until the next. Throws ESTALE once the file is no longer as `entry` has it. */
export async function* blocksOfFile(pass: Pass, path: string, entry: Entry): AsyncGenerator<Uint8Array> {
  using file = pass.options.disk.open(path);
  const buffer = spareBuffers.pop() ?? new Uint8Array(BLOCK_BYTES);
  async function* blocks(): AsyncGenerator<Uint8Array> {
    for (let block = 0; block < blockCount(entry.size); block++) {
      const bytes = file.readBlock(block, entry.size, buffer);
      if (file.stat().stamp !== entry.stamp) throw changedMeanwhile(path);
      yield bytes;
      await pass.yieldIfDue(bytes.length);
    }
  }
  try {
    if (!file.isOpenForWriting()) return yield* blocks();
    // Writes through a mapping need not change the stamp, so only a second read shows that the bytes are of one moment.
    let first = 0;
    let second = 0;
    for await (const bytes of blocks()) {
      first = crc32(bytes, first);
      yield bytes;
    }
    for await (const bytes of blocks()) second = crc32(bytes, second);
    if (first !== second) throw changedMeanwhile(path);
  } finally {
    spareBuffers[0] = buffer;
  }
}
