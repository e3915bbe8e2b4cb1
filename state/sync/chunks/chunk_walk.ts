import type { Piece, SyncStore } from "../protocol/sync_store.ts";

/** A missing chunk, and the index in `roots` of the content that needs it. */
export interface Needed {
  readonly id: Uint8Array;
  readonly root: number;
}

interface Frame {
  readonly pieces: readonly Piece[];
  readonly root: number;
  at: number;
}

/** Bounds the memory of visited lists. Each list covers some megabytes of content or more. */
const ENTERED_MAX = 65_536;

/**
 * Walks the chunk trees of contents and finds the missing chunks, each list before its children. It holds
 * only one list for each level, and the lists that were requested and have not arrived.
 */
export class ChunkWalk {
  readonly #store: Pick<SyncStore, "hasChunk" | "piecesOf">;
  readonly #stack: Frame[] = [];
  /** Lists that were reported as missing. Their children are visited once they arrive. */
  #lists: { readonly piece: Piece; readonly root: number }[] = [];
  readonly #givenUp = new Set<number>();
  /**
   * Visited lists, each with the first root that reached it. Without this, a few chunks that repeat each
   * other could force a walk over 2^53 bytes.
   */
  readonly #entered = new Map<string, number>();
  /** Roots that share a list. */
  readonly #related = new Map<number, Set<number>>();

  constructor(store: Pick<SyncStore, "hasChunk" | "piecesOf">, roots: readonly (Piece | undefined)[]) {
    this.#store = store;
    for (let root = roots.length - 1; root >= 0; root--) {
      const piece = roots[root];
      if (piece) this.#stack.push({ pieces: [piece], root, at: 0 });
    }
  }

  /**
   * Returns up to `max` missing chunks, possibly with repeats. Returns none if all are here, or while it
   * waits for lists that it reported before.
   */
  next(max: number): Needed[] {
    const here = this.#lists.filter(({ piece }) => this.#store.hasChunk(piece.id));
    this.#lists = this.#lists.filter((list) => !here.includes(list) && !this.#givenUp.has(list.root));
    if (here.length > 0) {
      const height = this.#stack.length;
      for (const { piece, root } of here) this.#enter(piece, root);
      // The top of the stack is walked first, and contents should become complete in the order of their roots.
      this.#stack.push(...this.#stack.splice(height).reverse());
      this.#stack.sort((a, b) => b.root - a.root);
    }
    const needed: Needed[] = [];
    while (needed.length < max) {
      const frame = this.#stack.at(-1);
      if (!frame) break;
      if (frame.at === frame.pieces.length || this.#givenUp.has(frame.root)) {
        this.#stack.pop();
        continue;
      }
      const { root } = frame;
      const piece = frame.pieces[frame.at++];
      if (!this.#store.hasChunk(piece.id)) {
        needed.push({ id: piece.id, root });
        if (piece.depth > 0) this.#lists.push({ piece, root });
      } else if (piece.depth > 0) this.#enter(piece, root);
    }
    return needed;
  }

  /**
   * Stops walking a root, because one of its chunks is unavailable. Also stops the roots that share a list
   * with it.
   */
  giveUp(root: number): void {
    if (this.#givenUp.has(root)) return;
    this.#givenUp.add(root);
    for (const other of this.#related.get(root) ?? []) this.giveUp(other);
  }

  /** The first root that may still lack chunks, or Infinity. `awaited` has the roots whose chunks are under way. */
  firstUnfinished(awaited: Iterable<number>): number {
    const unfinished = new Set(awaited);
    for (const { root } of [...this.#stack, ...this.#lists]) {
      if (!this.#givenUp.has(root)) unfinished.add(root);
    }
    // A shared list is walked for only one of its roots. The loop adds to the set that it iterates.
    for (const root of unfinished) {
      for (const other of this.#related.get(root) ?? []) unfinished.add(other);
    }
    return unfinished.values().reduce((a, b) => Math.min(a, b), Infinity);
  }

  get givenUp(): ReadonlySet<number> {
    return this.#givenUp;
  }

  #enter(list: Piece, root: number): void {
    const name = `${list.depth} ${list.size} ${list.id}`;
    const first = this.#entered.get(name);
    if (first !== undefined) return this.#relate(first, root);
    if (this.#entered.size >= ENTERED_MAX) this.#entered.clear();
    this.#entered.set(name, root);
    try {
      this.#stack.push({ pieces: this.#store.piecesOf(list), root, at: 0 });
    } catch {
      // The list is unreadable, or its writer named a chunk that is no list. The content counts as incomplete.
      this.giveUp(root);
    }
  }

  #relate(one: number, other: number): void {
    if (one === other) return;
    for (const [from, to] of [[one, other], [other, one]]) {
      this.#related.getOrInsertComputed(from, () => new Set()).add(to);
    }
    if (this.#givenUp.has(one)) this.giveUp(other);
  }
}
