import { PAGE_BYTES } from "../../pages/page.ts";
import { PagePool } from "./page_pool.ts";

const IDLE_MS = 1000;

/** `pages` in a server's status. */
export interface PageCounts {
  /** One for each running instance, and for each ended one whose pages are not all back. */
  readonly pools: number;
  readonly heldByNode: number;
  readonly heldByServer: number;
  /** The size of the pages that were used lately. Only their touched parts have memory. */
  readonly residentBytes: number;
  /** Reads and writes that went by a page, in all instances so far. */
  readonly exchanged: number;
  /** Those that went by the socket because no page was free. */
  readonly refused: number;
}

/** The pools of all instances of one server. */
export class PagePools {
  readonly #pools = new Set<PagePool>();
  #exchanged = 0;
  #refused = 0;

  /** `idleMs`: how long an unused page keeps its memory, at least. */
  constructor(readonly idleMs: number = IDLE_MS) {}

  /** A pool for a new instance. Undefined where there can be none, or with LUX9_PAGES=0: its socket then carries everything. */
  open(): PagePool | undefined {
    if (Deno.env.get("LUX9_PAGES") === "0") return undefined;
    const pool: PagePool | undefined = PagePool.open(this.idleMs, {
      asked: (isTaken) => isTaken ? this.#exchanged++ : this.#refused++,
      ended: () => this.#pools.delete(pool!),
    });
    if (pool) this.#pools.add(pool);
    return pool;
  }

  counts(): PageCounts {
    const sum = (of: (pool: PagePool) => number) => [...this.#pools].reduce((all, one) => all + of(one), 0);
    return {
      pools: this.#pools.size,
      heldByNode: sum((pool) => pool.count("here")),
      heldByServer: sum((pool) => pool.count("peer")),
      residentBytes: sum((pool) => pool.resident) * PAGE_BYTES,
      exchanged: this.#exchanged,
      refused: this.#refused,
    };
  }
}
