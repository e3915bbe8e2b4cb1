import type { Block, Ref } from "./block.ts";
import { Ghostdag, type Vertex } from "./ghostdag.ts";

/** With 10 blocks under way at once, the anticone of an honest block is larger in less than 1 % of cases. */
const K = 18;

/** The most non-final blocks and characters of one account. This limits an author's rate: so much for each checkpoint. */
const ALLOWANCE = { blocks: 1024, length: 8 * 1024 * 1024 } as const;

export interface Ordered {
  readonly block: Block;
  readonly isBlue: boolean;
}

interface Held {
  readonly block: Block;
  readonly account: string;
  /** Set once the block's whole past is here. */
  vertex: Vertex | undefined;
}

/** The blocks that the last checkpoint does not cover. Everything that it covers counts as genesis. */
export class Dag {
  readonly #sealed: (key: string) => number;
  readonly #ghostdag = new Ghostdag(K);
  readonly #held = new Map<string, Held>();
  readonly #slots = new Map<string, Block>();
  readonly #tips = new Set<Block>();
  /** Blocks by the id of the parent that they wait for. */
  readonly #waiting = new Map<string, Held[]>();
  readonly #accounts = new Map<string, { blocks: number; length: number }>();

  /** `sealed` gives the highest number of a key that the checkpoint covers, 0 for none. */
  constructor(sealed: (key: string) => number) {
    this.#sealed = sealed;
  }

  /** The blocks that remain after a later checkpoint. */
  pruned(sealed: (key: string) => number): Dag {
    const next = new Dag(sealed);
    for (const { block, account } of this.#held.values()) if (next.lacks(block)) next.add(block, account);
    return next;
  }

  /** The oldest first. */
  get tips(): Block[] {
    return [...this.#tips];
  }

  get isEmpty(): boolean {
    return this.#tips.size === 0;
  }

  /** Includes those that wait for a parent. */
  get held(): Pick<Held, "block" | "account">[] {
    return [...this.#held.values()];
  }

  lacks(ref: Ref): boolean {
    return !this.#held.has(ref.id) && ref.number > this.#sealed(ref.key);
  }

  /** Whether the account uses less than this part of its allowance. */
  hasRoom(account: string, part = 1): boolean {
    const used = this.#accounts.get(account);
    return !used || used.blocks < ALLOWANCE.blocks * part && used.length < ALLOWANCE.length * part;
  }

  /** Takes a checked block that it lacks. Returns another block of the same key and number, if it has one. */
  add(block: Block, account: string): Block | undefined {
    const held = { block, account, vertex: undefined };
    this.#held.set(block.id, held);
    const { blocks = 0, length = 0 } = this.#accounts.get(account) ?? {};
    this.#accounts.set(account, { blocks: blocks + 1, length: length + block.payload.length });
    const ready: Held[] = [held];
    for (const next of ready) ready.push(...this.#connect(next));
    const slot = slotOf(block);
    const twin = this.#slots.get(slot);
    this.#slots.set(slot, block);
    return twin;
  }

  /** The tips and their past in order; undefined while a block of it is missing. */
  order(tips: readonly Ref[]): Ordered[] | undefined {
    const vertices = tips.map((tip) => this.#vertex(tip));
    if (!vertices.every((vertex) => vertex !== undefined)) return undefined;
    return this.#ghostdag.order(vertices)
      .map(({ vertex, isBlue }) => ({ block: this.#held.get(vertex.id)!.block, isBlue }));
  }

  /** The blocks to fetch next to complete the past of these blocks. */
  missing(refs: readonly Ref[]): Ref[] {
    if (refs.every((ref) => this.#vertex(ref))) return [];
    const open = new Map(refs.map((ref) => [ref.id, ref]));
    for (const ref of open.values()) {
      if (this.#vertex(ref)) continue;
      for (const parent of this.#held.get(ref.id)?.block.parents ?? []) open.set(parent.id, parent);
    }
    return [...open.values()].filter((ref) => this.lacks(ref));
  }

  /** The highest number of each key whose past is complete. */
  numbers(): Map<string, number> {
    const numbers = new Map<string, number>();
    for (const { block: { key, number }, vertex } of this.#held.values()) {
      if (vertex && number > (numbers.get(key) ?? 0)) numbers.set(key, number);
    }
    return numbers;
  }

  /** These blocks, then their past, as far as a peer with these `numbers()` lacks it. */
  *past(refs: readonly Ref[], numbers: ReadonlyMap<string, number>): Generator<Block> {
    const open = new Set(refs.map(({ id }) => id));
    for (const id of open) {
      const held = this.#held.get(id);
      if (!held?.vertex) continue;
      yield held.block;
      for (const { key, number, id } of held.block.parents) {
        if (number > (numbers.get(key) ?? 0)) open.add(id);
      }
    }
  }

  /** Returns the blocks that waited for this one. */
  #connect(held: Held): Held[] {
    const { block } = held;
    const parents = block.parents.length === 0 ? [this.#ghostdag.genesis] : [];
    for (const ref of block.parents) {
      const parent = this.#vertex(ref);
      if (parent === undefined) {
        this.#waiting.getOrInsert(ref.id, []).push(held);
        return [];
      }
      parents.push(parent);
    }
    held.vertex = this.#ghostdag.add(block.id, parents, slotOf(block));
    for (const { id, selected } of parents) if (selected) this.#tips.delete(this.#held.get(id)!.block);
    this.#tips.add(block);
    const waiting = this.#waiting.get(block.id) ?? [];
    this.#waiting.delete(block.id);
    return waiting;
  }

  #vertex({ key, number, id }: Ref): Vertex | undefined {
    const held = this.#held.get(id);
    if (held?.block.key === key && held.block.number === number) return held.vertex;
    return number <= this.#sealed(key) ? this.#ghostdag.genesis : undefined;
  }
}

function slotOf({ key, number }: Ref): string {
  return `${key} ${number}`;
}
