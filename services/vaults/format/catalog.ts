import { Buffer } from "node:buffer";
import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";
import type { Ref } from "../head/mod.ts";

/** An object with chunks back to back. */
export interface Pack {
  readonly ref: Ref;
  /** Ids are 32 characters of Latin-1, which take half the memory of hexadecimal ones. */
  readonly chunks: readonly { readonly id: string; readonly length: number }[];
}

const PACK_BYTES = 52;
const CHUNK_BYTES = 36;

/** For each pack `name[16] key[32] count[4]`, and for each of its chunks `id[32] length[4]`, little-endian. */
export function packCatalog(packs: readonly Pack[]): Uint8Array {
  return concatenate(packs.map(({ ref, chunks }) => {
    const bytes = Buffer.alloc(PACK_BYTES + chunks.length * CHUNK_BYTES);
    let at = bytes.writeUInt32LE(chunks.length, bytes.write(ref.name + ref.key, "hex"));
    for (const { id, length } of chunks) at = bytes.writeUInt32LE(length, at + bytes.write(id, at, "latin1"));
    return bytes;
  }));
}

/** Throws EINVAL if it ends within a pack. */
export function unpackCatalog(catalog: Uint8Array): Pack[] {
  const bytes = Buffer.from(catalog.buffer, catalog.byteOffset, catalog.length);
  const packs: Pack[] = [];
  for (let at = 0; at < bytes.length;) {
    const count = at + PACK_BYTES <= bytes.length ? bytes.readUInt32LE(at + PACK_BYTES - 4) : Infinity;
    if (at + PACK_BYTES + count * CHUNK_BYTES > bytes.length) {
      throw new NineError("EINVAL", "The vault's catalog ends within a pack");
    }
    const name = bytes.toString("hex", at, at + 16);
    const key = bytes.toString("hex", at + 16, at + 48);
    at += PACK_BYTES;
    const chunks: Pack["chunks"][number][] = [];
    for (; chunks.length < count; at += CHUNK_BYTES) {
      chunks.push({ id: bytes.toString("latin1", at, at + 32), length: bytes.readUInt32LE(at + 32) });
    }
    packs.push({ ref: { name, key, bytes: chunks.reduce((sum, { length }) => sum + length, 0) }, chunks });
  }
  return packs;
}
