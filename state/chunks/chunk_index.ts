export interface ChunkLocation {
  readonly pack: number;
  /** The offset of the chunk's first byte in the pack. */
  readonly offset: number;
  /** The chunk's length in the pack. */
  readonly length: number;
  /** The key that encrypts the chunk, or 0 if it is not encrypted. */
  readonly keyId: number;
  /** The `chunkSum` of bytes that matched the id. Chunks that were stored before format 7 have none. */
  readonly sum?: number | null;
}

/** Maps chunk ids to places in packs. state/store implements it in SQLite. */
export interface ChunkIndex {
  find(id: Uint8Array): ChunkLocation | undefined;
  /**
   * Whether a chunk is missing for a known reason: no peer had it, or it is fetched on demand and was not
   * read yet.
   */
  isAbsent?(id: Uint8Array): boolean;
  /** The bytes that an absent chunk has or, as a list, covers. */
  absentBytes?(id: Uint8Array): number | undefined;
  /** Whether any chunk is absent in that sense. */
  readonly hasAbsent?: boolean;
  /** Sets a chunk's place, replacing any earlier one. The caller may reuse `id` after the call. */
  add(id: Uint8Array, location: ChunkLocation): void;
}

export interface PlacedChunk extends ChunkLocation {
  readonly id: Uint8Array;
}

/** Lists the indexed chunks of one pack, in any order, for garbage collection. */
export interface PackContents {
  inPack(pack: number): Iterable<PlacedChunk>;
}

/**
 * Whether a chunk's bytes are in a file of a thin folder. `pack` is then the negated number of that file, and `offset`
 * the position in it.
 */
export function isExternal({ pack }: Pick<ChunkLocation, "pack">): boolean {
  return pack < 0;
}
