import { Malformed } from "../../tree/mod.ts";
import { ChunkWalk } from "./chunk_walk.ts";
import { type Chunks, type Want, WANT_MAX } from "../protocol/messages.ts";
import type { Piece, SyncStore } from "../protocol/sync_store.ts";

/** Fetches the missing chunks of some contents from the peer. */
export class Fetching {
  readonly #store: Pick<SyncStore, "hasChunk" | "piecesOf" | "putChunk">;
  readonly #walk: ChunkWalk;
  /** The requested chunks, each with the roots that need it. */
  readonly #asked = new Map<string, Set<number>>();
  #isThrough = false;

  constructor(
    store: Pick<SyncStore, "hasChunk" | "piecesOf" | "putChunk">,
    roots: readonly (Piece | undefined)[],
  ) {
    this.#store = store;
    this.#walk = new ChunkWalk(store, roots);
  }

  /** The next request; undefined if nothing is missing or enough chunks are in flight. */
  ask(): Want | undefined {
    if (this.#asked.size > WANT_MAX / 2) return undefined;
    const needed = this.#walk.next(WANT_MAX - this.#asked.size);
    const ids: Uint8Array[] = [];
    for (const { id, root } of needed) {
      const roots = this.#asked.get(id.toHex());
      if (roots) roots.add(root);
      else {
        this.#asked.set(id.toHex(), new Set([root]));
        ids.push(id);
      }
    }
    this.#isThrough = needed.length === 0 && this.#asked.size === 0;
    return ids.length > 0 ? { kind: "want", ids } : undefined;
  }

  /** Whether every needed chunk that the peer has is here. */
  get isThrough(): boolean {
    return this.#isThrough;
  }

  /** The indexes of the roots that stay incomplete. */
  get absent(): ReadonlySet<number> {
    return this.#walk.givenUp;
  }

  /** Throws Malformed for a chunk that was not requested, or whose bytes do not match its id. */
  receive({ chunks }: Chunks): void {
    for (const { id, bytes } of chunks) {
      const roots = this.#asked.get(id.toHex());
      if (!roots) throw new Malformed(`Chunk ${id.toHex()} arrived, but was not requested`);
      if (bytes && !this.#store.putChunk(id, bytes)) {
        throw new Malformed(`Chunk ${id.toHex()} arrived damaged, with ${bytes.length} bytes`);
      }
      this.#asked.delete(id.toHex());
      if (!bytes) { for (const root of roots) this.#walk.giveUp(root); }
    }
  }
}
