import { Buffer } from "node:buffer";
import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";
import type { Ref } from "../head/mod.ts";
import { PLAIN_BYTES_MAX } from "./compression.ts";

export interface ChunkLengths {
  /** The bytes that the chunk takes in its pack. */
  readonly length: number;
  /** Given if those are a zstd frame, which expands to this length. Only from format 4 on. */
  readonly plainLength?: number;
}

/** An object with chunks back to back. */
export interface Pack {
  readonly ref: Ref;
  /** Ids are 32 characters of Latin-1, which take half the memory of hexadecimal ones. */
  readonly chunks: readonly (ChunkLengths & { readonly id: string })[];
}

const PACK_BYTES = 52;
const CHUNK_BYTES = 36;
const PLAIN_LENGTH_BYTES = 4;
const COMPRESSED = 2 ** 31;

/**
 * For each pack `name[16] key[32] count[4]`, and for each of its chunks `id[32] length[4]`, little-endian. A compressed chunk has
 * the highest bit of `length` set, and `plainLength[4]` after it.
 */
export function packCatalog(packs: readonly Pack[]): Uint8Array {
  return concatenate(packs.map(({ ref, chunks }) => {
    const bytes = Buffer.alloc(PACK_BYTES + chunks.length * (CHUNK_BYTES + PLAIN_LENGTH_BYTES));
    let at = bytes.writeUInt32LE(chunks.length, bytes.write(ref.name + ref.key, "hex"));
    for (const { id, length, plainLength } of chunks) {
      at += bytes.write(id, at, "latin1");
      if (plainLength === undefined) at = bytes.writeUInt32LE(length, at);
      else at = bytes.writeUInt32LE(plainLength, bytes.writeUInt32LE(COMPRESSED + length, at));
    }
    return bytes.subarray(0, at);
  }));
}

/** Throws EINVAL if it ends within a pack, or a chunk would expand beyond the largest size. */
export function unpackCatalog(catalog: Uint8Array): Pack[] {
  const bytes = Buffer.from(catalog.buffer, catalog.byteOffset, catalog.length);
  const packs: Pack[] = [];
  let end = 0;
  while (end < bytes.length) {
    const at = take(PACK_BYTES);
    const name = bytes.toString("hex", at, at + 16);
    const key = bytes.toString("hex", at + 16, at + 48);
    const chunks: Pack["chunks"][number][] = [];
    for (let left = bytes.readUInt32LE(at + 48); left > 0; left--) chunks.push(takeChunk());
    packs.push({ ref: { name, key, bytes: chunks.reduce((sum, { length }) => sum + length, 0) }, chunks });
  }
  return packs;

  function takeChunk(): Pack["chunks"][number] {
    const at = take(CHUNK_BYTES);
    const id = bytes.toString("latin1", at, at + 32);
    const length = bytes.readUInt32LE(at + 32);
    if (length < COMPRESSED) return { id, length };
    const plainLength = bytes.readUInt32LE(take(PLAIN_LENGTH_BYTES));
    if (plainLength === 0 || plainLength > PLAIN_BYTES_MAX) {
      throw new NineError(
        "EINVAL",
        `The vault's catalog has a compressed chunk of ${plainLength} bytes; 1 to ${PLAIN_BYTES_MAX} are allowed`,
      );
    }
    return { id, length: length - COMPRESSED, plainLength };
  }

  /** Returns the offset of the next `count` bytes. */
  function take(count: number): number {
    end += count;
    if (end > bytes.length) throw new NineError("EINVAL", "The vault's catalog ends within a pack");
    return end - count;
  }
}
