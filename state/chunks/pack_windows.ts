import type { DiskMapping } from "../disk/mod.ts";
import type { Packs } from "./packs.ts";

/** The size of one mapping, and the overlap that lets a chunk extend past its end. */
const WINDOW_BYTES = 4 << 20;
const BEYOND_BYTES = 256 << 10;
/** The most mappings per volume: 128 MiB of address space, backed by the kernel's page cache. */
const WINDOWS_MAX = 32;
/** A mapping is unmapped after this idle time. */
const IDLE_MS = 4000;

interface Window {
  readonly pack: number;
  readonly mapping: DiskMapping;
  usedMs: number;
}

/**
 * Maps parts of packs into memory, so that the kernel can send replies straight from them. Stored bytes never
 * change.
 */
export class PackWindows {
  readonly #packs: Packs;
  /** By pack and window number, least recently used first. */
  readonly #windows = new Map<string, Window>();
  #sweep: ReturnType<typeof setInterval> | undefined;

  constructor(packs: Packs) {
    this.#packs = packs;
  }

  /**
   * The address of bytes of a pack, valid until this turn of the event loop ends. Undefined if they cannot be
   * mapped.
   */
  address(pack: number, offset: number, length: number): number | undefined {
    const number = Math.floor(offset / WINDOW_BYTES);
    const at = offset - number * WINDOW_BYTES;
    if (at + length > WINDOW_BYTES + BEYOND_BYTES) return undefined;
    const key = `${pack}/${number}`;
    let window = this.#windows.get(key);
    if (window === undefined) {
      const mapping = this.#packs.map(pack, number * WINDOW_BYTES, WINDOW_BYTES + BEYOND_BYTES);
      if (mapping === undefined) return undefined;
      window = { pack, mapping, usedMs: 0 };
    } else this.#windows.delete(key);
    this.#windows.set(key, window);
    window.usedMs = performance.now();
    if (this.#windows.size > WINDOWS_MAX) this.#unmap(this.#windows.keys().next().value!);
    this.#sweep ??= this.#startSweep();
    return window.mapping.address + at;
  }

  forget(pack: number): void {
    for (const [key, window] of this.#windows) if (window.pack === pack) this.#unmap(key);
  }

  close(): void {
    for (const key of [...this.#windows.keys()]) this.#unmap(key);
  }

  /** Unmaps in a microtask, because an address that was just returned may still be sent in this turn. */
  #unmap(key: string): void {
    const { mapping } = this.#windows.get(key)!;
    this.#windows.delete(key);
    queueMicrotask(() => mapping.unmap());
    if (this.#windows.size > 0) return;
    clearInterval(this.#sweep);
    this.#sweep = undefined;
  }

  #startSweep(): ReturnType<typeof setInterval> {
    return setInterval(() => {
      const before = performance.now() - IDLE_MS;
      for (const [key, { usedMs }] of [...this.#windows]) if (usedMs < before) this.#unmap(key);
    }, IDLE_MS).unref();
  }
}
