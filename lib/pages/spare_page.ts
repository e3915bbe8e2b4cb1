import { freeNow } from "../free_now.ts";
import { give, type Page, PAGE_BYTES, Slot } from "./page.ts";

/** A shorter copy is cheap in an array of its own. */
const BYTES_MIN = 32 * 1024;
const PAGES_MAX = 16;
/** Free pages are dropped this often. */
const KEEP_MS = 1000;

const free: Slot[] = [];
let count = 0;
let timer: ReturnType<typeof setTimeout> | undefined;

/**
 * A page of this process's own memory that begins with a copy of `data`, to be given to the pool. A new array of that size would
 * cost garbage collections and page faults, several times as much as the copy. Undefined where `data` is short, is longer than a
 * page, or too many are in use.
 */
export function sparePage(data: Uint8Array): Page | undefined {
  if (data.byteLength < BYTES_MIN || data.byteLength > PAGE_BYTES) return undefined;
  const page = (free.pop() ?? newSlot())?.takeFrom("pool");
  page?.bytes.set(data);
  return page;
}

/** Gives `use` a copy of `data` that lasts until its promise settles. */
export function withCopy<T>(data: Uint8Array, use: (copy: Uint8Array) => Promise<T>): Promise<T> {
  const page = sparePage(data);
  return page ? usePage(page, data.byteLength, use) : use(data.slice());
}

async function usePage<T>(page: Page, bytes: number, use: (copy: Uint8Array) => Promise<T>): Promise<T> {
  try {
    return await use(page.bytes.subarray(0, bytes));
  } finally {
    give(page, "pool");
  }
}

function newSlot(): Slot | undefined {
  if (count === PAGES_MAX) return undefined;
  const slot: Slot = new Slot(count++, new ArrayBuffer(PAGE_BYTES), "pool", () => {
    free.push(slot);
    if (timer === undefined) Deno.unrefTimer(timer = setTimeout(dropFree, KEEP_MS));
  });
  return slot;
}

function dropFree(): void {
  timer = undefined;
  count -= free.length;
  // An idle process may not collect garbage for long.
  for (const slot of free.splice(0)) freeNow(slot.view());
}
