import type { Lent, Whence } from "../mod.ts";
import type { Space } from "./space.ts";

const PAGE_BYTES = 64 * 1024;
const PAGE_BYTES_MIN = 64;

/** The contents of a file in pages, so that holes take no memory and growing never copies what is there. */
export class Bytes {
  size = 0;
  readonly #pages = new Map<number, Uint8Array>();

  constructor(readonly space: Space) {}

  /** Bytes of memory held. */
  get allocated(): number {
    let sum = 0;
    for (const page of this.#pages.values()) sum += page.byteLength;
    return sum;
  }

  /** Fills `into` from `offset` and returns how many bytes there were. */
  read(offset: number, into: Uint8Array): number {
    const count = Math.max(0, Math.min(into.byteLength, this.size - offset));
    for (let done = 0; done < count;) {
      const at = (offset + done) % PAGE_BYTES;
      const part = Math.min(count - done, PAGE_BYTES - at);
      const page = this.#pages.get(Math.floor((offset + done) / PAGE_BYTES));
      const held = page ? Math.max(0, Math.min(part, page.byteLength - at)) : 0;
      if (held > 0) into.set(held === page!.byteLength ? page! : page!.subarray(at, at + held), done);
      if (held < part) into.fill(0, done + held, done + part);
      done += part;
    }
    return count;
  }

  /** lseek(2); undefined for ENXIO. A page that was never written is a hole. */
  seek(whence: Whence, offset: number): number | undefined {
    if (offset >= this.size) return undefined;
    const first = Math.floor(offset / PAGE_BYTES);
    let page = first;
    if (whence === "hole") { while (this.#pages.has(page)) page++; }
    else if (!this.#pages.has(page)) {
      page = this.#pages.keys().reduce((next, one) => one > first ? Math.min(next, one) : next, Infinity);
    }
    return page === Infinity ? undefined : Math.min(Math.max(offset, page * PAGE_BYTES), this.size);
  }

  /** The bytes of the file that are in no hole, about. */
  get dataBytes(): number {
    return Math.min(this.size, this.#pages.size * PAGE_BYTES);
  }

  /** Lends up to `length` bytes from `offset` without copying; undefined at the end and across holes. */
  lend(offset: number, length: number): Lent | undefined {
    const count = Math.min(length, this.size - offset);
    if (count <= 0) return undefined;
    const spans: number[] = [];
    for (let done = 0; done < count;) {
      const at = (offset + done) % PAGE_BYTES;
      const part = Math.min(count - done, PAGE_BYTES - at);
      const page = this.#pages.get(Math.floor((offset + done) / PAGE_BYTES));
      if (!page || page.byteLength < at + part) return undefined;
      spans.push(addressOf(page) + at, part);
      done += part;
    }
    return { spans, bytes: count, copy: (from, into) => void this.read(offset + from, into) };
  }

  /** Writes `data`, or stops with ENOSPC at the first page that does not fit. */
  write(offset: number, data: Uint8Array): void {
    for (let done = 0; done < data.byteLength;) {
      const at = (offset + done) % PAGE_BYTES;
      const part = Math.min(data.byteLength - done, PAGE_BYTES - at);
      const page = this.#page(Math.floor((offset + done) / PAGE_BYTES), at + part);
      page.set(part === data.byteLength ? data : data.subarray(done, done + part), at);
      done += part;
      this.size = Math.max(this.size, offset + done);
    }
  }

  /** The page of that number, at least `bytes` long. */
  #page(number: number, bytes: number): Uint8Array {
    const page = this.#pages.get(number);
    if (page && page.byteLength >= bytes) return page;
    let length = Math.max(PAGE_BYTES_MIN, page?.byteLength ?? 0);
    while (length < bytes) length *= 2;
    this.space.take(length - (page?.byteLength ?? 0));
    const larger = new Uint8Array(length);
    if (page) larger.set(page);
    this.#pages.set(number, larger);
    return larger;
  }

  /** Cuts or extends; what is new reads as zeros. */
  truncate(size: number): void {
    if (size < this.size) {
      const last = Math.floor(size / PAGE_BYTES);
      for (const [number, page] of this.#pages) {
        if (number > last || (number === last && size % PAGE_BYTES === 0)) {
          this.#pages.delete(number);
          this.space.take(-page.byteLength);
        } else if (number === last) page.fill(0, size % PAGE_BYTES);
      }
    }
    this.size = size;
  }
}

/** Asked for once: a page is never moved, and is not given back while its file has it. */
const addresses = new WeakMap<Uint8Array, number>();

function addressOf(page: Uint8Array): number {
  let address = addresses.get(page);
  if (address === undefined) {
    address = Number(Deno.UnsafePointer.value(Deno.UnsafePointer.of(page as Uint8Array<ArrayBuffer>)));
    addresses.set(page, address);
  }
  return address;
}
