import { type Owner, type Page, type Pages, Slot } from "../../pages/page.ts";
import {
  c,
  F_ADD_SEALS,
  FALLOC_FL,
  hasLibc,
  MAP_SHARED,
  MFD,
  PROT_READ,
  PROT_WRITE,
} from "../../../os/libc/mod.ts";
import { bufferOf, mappingOf, POOL_BYTES, POOL_PAGES, SEALS, STRIDE_BYTES } from "./layout.ts";

const FILE_NAME = new TextEncoder().encode("lux9-pages\0");

/** The events that a pool reports to its `PagePools`. */
export interface PoolEvents {
  /** A page was asked for. */
  asked(isTaken: boolean): void;
  /** The pool's mapping and descriptor are gone. */
  ended(): void;
}

/**
 * The pages that the node shares with one instance of a server.
 *
 * 1. The file's size is sealed, so nothing that the server does makes the node's look at a page a SIGBUS.
 * 2. Owners are recorded here and never in shared memory.
 * 3. A page that was not used for `idleMs` gives its memory back within another `idleMs`.
 * 4. The file is unmapped only when every page is in the pool, where it has no views.
 */
export class PagePool implements Pages {
  #mapping: Deno.PointerObject | undefined;
  /** Made as they are first needed. */
  readonly #slots: Slot[] = [];
  /** Free pages that have memory. The last was used last, and may still be in the processor's cache. */
  readonly #warm: Slot[] = [];
  /** Free pages without memory. */
  readonly #cold: Slot[] = [];
  /** So many of `#warm`, from its start, were not used since the timer was set. */
  #unused = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #state: "open" | "closing" | "ended" = "open";

  private constructor(readonly fd: number, readonly idleMs: number, readonly events: PoolEvents) {}

  /** Undefined where the system gives no such file. */
  static open(idleMs: number, events: PoolEvents): PagePool | undefined {
    const fd = hasLibc() ? c.memfd_create(FILE_NAME, MFD.CLOEXEC | MFD.ALLOW_SEALING) : -1;
    if (fd < 0) return undefined;
    if (c.ftruncate(fd, POOL_BYTES) === 0 && c.fcntl(fd, F_ADD_SEALS, SEALS) === 0) {
      return new PagePool(fd, idleMs, events);
    }
    c.close(fd);
    return undefined;
  }

  take(): Page | undefined {
    if (this.#state !== "open") return undefined;
    const slot = this.#warm.pop() ?? this.#cold.pop() ?? this.#newSlot();
    this.#unused = Math.min(this.#unused, this.#warm.length);
    this.events.asked(slot !== undefined);
    return slot?.takeFrom("pool");
  }

  accept(number: number): Page {
    return this.#slots[number].takeFrom("peer");
  }

  /** How many pages that owner has. */
  count(owner: Owner): number {
    return this.#slots.filter((slot) => slot.owner === owner).length;
  }

  /** How many pages may have memory. */
  get resident(): number {
    return this.#slots.length - this.#cold.length;
  }

  /**
   * Hands out no more pages, and frees the pool when all are back. The server's come back when its connection ends, and the
   * node's when their replies have left.
   */
  close(): void {
    if (this.#state !== "open") return;
    this.#state = "closing";
    this.#endIfUnused();
  }

  #newSlot(): Slot | undefined {
    const number = this.#slots.length;
    if (number === POOL_PAGES) return undefined;
    this.#mapping ??= mappingOf(c.mmap(0, POOL_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, this.fd, 0));
    if (!this.#mapping) return undefined;
    const slot: Slot = new Slot(number, bufferOf(this.#mapping, number), "pool", () => {
      this.#warm.push(slot);
      this.#watch();
    });
    this.#slots.push(slot);
    return slot;
  }

  #watch(): void {
    if (this.#state !== "open") return this.#endIfUnused();
    if (this.#timer !== undefined || this.#warm.length === 0) return;
    this.#unused = this.#warm.length;
    this.#timer = setTimeout(() => this.#freeUnused(), this.idleMs);
    Deno.unrefTimer(this.#timer);
  }

  /** In a thread, as it takes milliseconds, and needs a lock of the file that the server can take too. */
  async #freeUnused(): Promise<void> {
    for (const slot of this.#warm.splice(0, this.#unused)) {
      const mode = FALLOC_FL.PUNCH_HOLE | FALLOC_FL.KEEP_SIZE;
      await c.fallocateInThread(this.fd, mode, slot.number * STRIDE_BYTES, STRIDE_BYTES);
      this.#cold.push(slot);
    }
    this.#timer = undefined;
    this.#watch();
  }

  #endIfUnused(): void {
    if (this.#state === "ended" || this.#warm.length + this.#cold.length < this.#slots.length) return;
    this.#state = "ended";
    clearTimeout(this.#timer);
    if (this.#mapping) c.munmap(this.#mapping, POOL_BYTES);
    // The last close frees the memory, which takes milliseconds.
    c.closeInThread(this.fd).then(() => this.events.ended());
  }
}
