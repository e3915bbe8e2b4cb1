import { decodeDescriptor, List } from "../../../state/chunks/mod.ts";
import type { SignedRecord } from "../../../state/record/mod.ts";
import { contentsIn, Fetching, type Message, type Piece } from "../../../state/sync/mod.ts";
import { unpackPuts } from "../../../state/tree/mod.ts";
import { freeNow } from "../../../lib/free_now.ts";
import { keyOf, type StoredChunks } from "../objects/mod.ts";

/** From 1 MiB on, each buffer would get fresh pages from the system. */
const REPLY_BYTES = 960 * 1024;

type Chunks = Extract<Message, { kind: "chunks" }>;

/** Gets chunks that a replica lacks from its peers and its other vaults. */
export type Pass = (ids: readonly Uint8Array[]) => Promise<readonly (Uint8Array | undefined)[]>;

/** The messages that answer a replica's request for chunks. Each is valid until the next. */
export async function* repliesTo(
  ids: readonly Uint8Array[],
  read: (id: Uint8Array) => Promise<Uint8Array | undefined>,
): AsyncGenerator<Chunks> {
  const room = new Uint8Array(REPLY_BYTES);
  let chunks = [] as Chunks["chunks"][number][];
  let filled = 0;
  for (const id of ids) {
    const bytes = await read(id);
    if (chunks.length > 0 && filled + (bytes?.length ?? 0) > REPLY_BYTES) {
      yield { kind: "chunks", chunks };
      chunks = [];
      filled = 0;
    }
    if (bytes) room.set(bytes, filled);
    chunks.push({ id, bytes: bytes && room.subarray(filled, filled + bytes.length) });
    filled += bytes?.length ?? 0;
  }
  yield { kind: "chunks", chunks };
  freeNow(room);
}

/** The top chunks of the contents that records refer to. */
export function rootsOf(records: readonly SignedRecord[]): Piece[] {
  const changes = records.map(({ record }) =>
    new Map(Array.from(record.changes, ([doc, bytes]) => [doc, unpackPuts(bytes)]))
  );
  return contentsIn(changes).flatMap(({ descriptor }) => {
    const { id, depth, size } = descriptor.length > 0
      ? decodeDescriptor(descriptor)
      : { id: undefined, depth: 0, size: 0 };
    return id === undefined ? [] : [{ id, depth, size }];
  });
}

/**
 * Asks the local replica for the chunks of these contents that the vault lacks. Lists are always asked for: that costs
 * less than reading them from the vault, and a stored list does not prove that its chunks are stored.
 */
export function uploadOf(chunks: StoredChunks, roots: readonly Piece[]): Fetching {
  const lists = new Map<string, Uint8Array | undefined>();
  const noted = (pieces: readonly Piece[]) => {
    for (const { id, depth } of pieces) {
      if (depth > 0 && !lists.has(keyOf(id))) lists.set(keyOf(id), undefined);
    }
    return pieces;
  };
  return new Fetching({
    hasChunk: (id) => lists.has(keyOf(id)) ? lists.get(keyOf(id)) !== undefined : chunks.has(id),
    piecesOf: ({ id, depth, size }) => noted(new List(lists.get(keyOf(id))!, size).parts(depth)),
    putChunk(id, bytes) {
      const key = keyOf(id);
      if (lists.has(key)) lists.set(key, bytes.slice());
      if (!chunks.has(id)) chunks.add(id, bytes);
      return true;
    },
  }, noted(roots));
}
