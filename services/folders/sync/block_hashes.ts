/**
 * The hashes of a file are those of its blocks, joined. A block's hash is `hashOf` its bytes. Since format 8 it may
 * instead be made of the volume's chunk ids, so that a copy in either direction hashes no byte twice:
 *
 *     HASH(LENGTH,LENGTH,…)        the hash of the ids of the pieces, and the length of each but the last, in base 36
 *     HASH(LENGTH,LENGTH,…;CRC)    the first block, which has to be recognised without the volume's key
 *
 * Pieces end where chunks or the block do. Two blocks can be compared only if they were hashed with the same cuts, so both
 * sides of a name take those of its base.
 */
import { crc32 } from "node:zlib";
import { concatenate } from "../../../lib/concatenate.ts";
import type { IdOf } from "../../../state/chunks/mod.ts";
import { BLOCK_BYTES, hashOf } from "./entry.ts";

/** A part of a block. A whole chunk has its id. */
export interface Piece {
  readonly length: number;
  readonly id?: Uint8Array;
}

let zeros: { readonly bytes: Uint8Array; readonly hash: string } | undefined;

function zeroBlock(): NonNullable<typeof zeros> {
  const bytes = zeros?.bytes ?? new Uint8Array(BLOCK_BYTES);
  return zeros ??= { bytes, hash: hashOf(bytes) };
}

/** Whether a block can be left as a hole. */
export function isHashOfZeros(hash: string): boolean {
  return hash === zeroBlock().hash;
}

export function blocksOf(hashes = ""): string[] {
  return hashes.match(/[\w-]{22}(\(.*?\))?/g) ?? [];
}

export function hasCuts(hashes = ""): boolean {
  return hashes.includes("(");
}

/** Hashes a block with the cuts of another hash. */
export function hashLike(other: string | undefined, block: number, bytes: Uint8Array, idOf: IdOf): string {
  const lengths = other?.match(/\(([\w,]+)/)?.[1].split(",").map((text) => parseInt(text, 36)) ?? [];
  return hashPieces([...lengths, BLOCK_BYTES].map((length) => ({ length })), block, bytes, idOf);
}

export function hashPieces(pieces: readonly Piece[], block: number, bytes: Uint8Array, idOf: IdOf): string {
  const hashes = new BlockHashes(bytes.length, idOf, block === 0);
  let at = 0;
  for (const { length, id } of pieces) hashes.chunk(bytes.subarray(at, at += length), id);
  return at < bytes.length ? hashOf(bytes) : hashes.joined;
}

export function isFirstBlock(hashes: string, bytes: Uint8Array | string): boolean {
  const [first] = blocksOf(hashes);
  return hasCuts(first) ? first.endsWith(`;${crc32(bytes)})`) : first === hashOf(bytes);
}

/** Makes the hashes of a file from its chunks and holes, in order. */
export class BlockHashes {
  joined = "";
  #at = 0;
  #lengths: number[] = [];
  #ids: Uint8Array[] = [];
  #crc: number | undefined;

  constructor(readonly size: number, readonly idOf: IdOf, isFromStart = true) {
    if (isFromStart) this.#crc = 0;
  }

  chunk(bytes: Uint8Array, id: Uint8Array | undefined): void {
    for (let at = 0; at < bytes.length;) {
      const piece = bytes.subarray(at, at += this.#left);
      this.#add(piece, piece.length === bytes.length ? id : undefined);
    }
  }

  hole(length: number): void {
    const { bytes } = zeroBlock();
    for (let count; (count = Math.min(length, this.#left)) > 0; length -= count) {
      this.#add(count === BLOCK_BYTES ? bytes : bytes.subarray(0, count), undefined);
    }
  }

  /** The bytes that the current block still lacks. */
  get #left(): number {
    return Math.min(BLOCK_BYTES - this.#at % BLOCK_BYTES, this.size - this.#at);
  }

  #add(piece: Uint8Array, id: Uint8Array | undefined): void {
    const isLast = piece.length === this.#left;
    this.#at += piece.length;
    if (isLast && this.#ids.length === 0) {
      return this.#end(piece === zeros?.bytes ? zeros.hash : hashOf(piece));
    }
    this.#ids.push(id ?? this.idOf(piece));
    if (this.#crc !== undefined) this.#crc = crc32(piece, this.#crc);
    if (!isLast) {
      this.#lengths.push(piece.length);
      return;
    }
    const cuts = this.#lengths.map((length) => length.toString(36));
    this.#end(`${hashOf(concatenate(this.#ids))}(${cuts}${this.#crc === undefined ? "" : `;${this.#crc}`})`);
  }

  #end(hash: string): void {
    this.joined += hash;
    this.#lengths = [];
    this.#ids = [];
    this.#crc = undefined;
  }
}
