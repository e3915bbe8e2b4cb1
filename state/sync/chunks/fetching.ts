import { Malformed } from "../../tree/mod.ts";
import { ChunkWalk } from "./chunk_walk.ts";
import { type Chunks, type Want, WANT_MAX } from "../protocol/messages.ts";
import type { Piece, SyncStore } from "../protocol/sync_store.ts";

/** With `SyncStore.nowMs`: the time after which the rest of the large contents is left to later sessions. */
const TIMEOUT_MS = 3000;
const ASKED_MIN = 16;

/** Fetches the missing chunks of some contents from the peer. */
export class Fetching {
  readonly #store: Pick<SyncStore, "hasChunk" | "piecesOf" | "putChunk" | "nowMs">;
  readonly #walk: ChunkWalk;
  /** The requested chunks, each with the roots that need it. */
  readonly #asked = new Map<string, Set<number>>();
  #isThrough = false;
  /** Whether some roots were given up only for lack of time. */
  hasPutOff = false;
  readonly #beganMs: number | undefined;
  readonly #mayWait: readonly number[];
  #arrived = 0;
  arrivedBytes = 0;

  constructor(
    store: Pick<SyncStore, "hasChunk" | "piecesOf" | "putChunk" | "nowMs">,
    roots: readonly (Piece | undefined)[],
    mayWait: (root: Piece) => boolean = () => false,
    readonly patienceMs: number = TIMEOUT_MS,
  ) {
    this.#mayWait = roots.flatMap((root, i) => root && mayWait(root) ? [i] : []);
    if (this.#mayWait.length > 0) this.#beganMs = store.nowMs?.();
    this.#store = store;
    this.#walk = new ChunkWalk(store, roots);
  }

  /** The next request; undefined if nothing is missing or enough chunks are in flight. */
  ask(): Want | undefined {
    const ms = this.#beganMs === undefined ? undefined : this.#store.nowMs!() - this.#beganMs;
    if (ms !== undefined && ms > this.patienceMs && this.#arrived > 0 && !this.hasPutOff) {
      this.hasPutOff = true;
      for (const root of this.#mayWait) this.#walk.giveUp(root);
    }
    // A request cannot be taken back, so on a slow link only a second's worth is under way.
    const most = ms === undefined
      ? WANT_MAX
      : Math.min(WANT_MAX, ASKED_MIN + Math.floor(this.#arrived * 1000 / (ms + 1)));
    if (this.#asked.size > most / 2) return undefined;
    const needed = this.#walk.next(most - this.#asked.size);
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

  /** The index of the first root that is neither complete nor given up, or Infinity. */
  get firstUnfinished(): number {
    return this.#walk.firstUnfinished(this.#asked.values().flatMap((roots) => roots));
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
      if (bytes) this.#arrived++;
      this.arrivedBytes += bytes?.length ?? 0;
      if (!bytes) { for (const root of roots) this.#walk.giveUp(root); }
    }
  }
}
