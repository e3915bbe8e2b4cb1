import { ChunkReader, decodeDescriptor } from "../chunks/mod.ts";
import type { IndexWriter } from "../store/mod.ts";
import type { Piece } from "../sync/mod.ts";
import type { ContentWriter } from "../contents/mod.ts";
import type { DocumentManager } from "../directories/mod.ts";
import { isExternal } from "../external/mod.ts";

export interface DamagedPiecesOptions {
  readonly index: IndexWriter;
  readonly contents: ContentWriter;
  readonly documents: DocumentManager;
}

/**
 * Finds up to `max` stored chunks that are unreadable, among those that the current tree and its merges need.
 * Reads every such chunk from the disk.
 */
export function* damagedPieces(
  { index, contents: { store }, documents }: DamagedPiecesOptions,
  max: number,
): Generator<Piece> {
  // A fresh reader, which has no cache of chunks that were sound before.
  const reader = new ChunkReader({
    packs: store.packs,
    index: store.index,
    key: index.meta("key") as Uint8Array,
  });
  const seen = new Set<string>();
  let left = max;

  function* look(piece: Piece): Generator<Piece> {
    const name = String.fromCharCode(...piece.id);
    if (seen.has(name) || left <= 0) return;
    seen.add(name);
    if (reader.isAbsent(piece.id)) return;
    const location = store.index.find(piece.id);
    // A thin folder's disk may only be unplugged, and reads turn to peers by themselves.
    if (location && isExternal(location)) return;
    try {
      if (piece.depth === 0) {
        reader.chunk(piece.id);
        return undefined;
      }
      const { list } = reader.list(piece.id, piece.size);
      for (const part of list.parts(piece.depth)) yield* look(part);
    } catch {
      // At worst, a sound chunk is fetched again.
      left--;
      yield piece;
    }
  }

  function* needed(): Generator<Uint8Array> {
    yield* index.contents();
    for (const { size, descriptor, isRemoved } of documents.tree.kept(false)) {
      if (size > 0 && !(isRemoved && reader.isCollected(decodeDescriptor(descriptor)))) yield descriptor;
    }
  }

  for (const content of needed()) {
    const { id, depth, size } = decodeDescriptor(content);
    if (id !== undefined) yield* look({ id, depth, size });
  }
}
