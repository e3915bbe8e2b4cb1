import { ioBuffer } from "../../lib/io/io_buffer.ts";
import { give, type Page } from "../../lib/pages/page.ts";
import { Writer } from "../wire/writer.ts";
import type { Gathered, Lent } from "./lent.ts";

/** Data in a page needs a write of its own, which costs more than copying fewer bytes than this. */
const IN_PAGE_BYTES_MIN = 128 * 1024;
/** Further replies are copied, so that a slow client does not hold all pages of a server. */
const PAGES_MAX = 8;

/**
 * Outgoing replies: owned bytes with either lent data or pages between them. Lent data is valid only for this turn, so it is
 * sent before anything else runs. A page is kept until it has left.
 */
export class Replies extends Writer {
  readonly #pieces: { at: number; lent: Lent }[] = [];
  readonly #pages: { at: number; page: Page; data: Uint8Array }[] = [];
  /** Of lent data and pages. */
  #lentBytes = 0;

  /** Files are read straight into it. */
  protected override allocate(bytes: number): Uint8Array<ArrayBuffer> {
    return ioBuffer(bytes);
  }

  /** Bytes to send, lent ones included. */
  get size(): number {
    return this.length + this.#lentBytes;
  }

  get hasLent(): boolean {
    return this.#pieces.length > 0;
  }

  gathered(): Gathered {
    return { bytes: this.written(), pieces: this.#pieces };
  }

  /** Ends the message that began at `start` with data that is lent. */
  endLent(start: number, lent: Lent): void {
    this.#pieces.push({ at: this.length, lent });
    this.#lentBytes += lent.bytes;
    this.patch32(start, this.length - start + lent.bytes);
  }

  get hasPages(): boolean {
    return this.#pages.length > 0;
  }

  /** Whether data of that length is better sent from its page than copied. */
  wantsPage(bytes: number): boolean {
    return bytes >= IN_PAGE_BYTES_MIN && this.#pages.length < PAGES_MAX && !this.hasLent;
  }

  /** Ends the message that began at `start` with `data`, which lies in `page`, and becomes the page's owner. */
  endInPage(start: number, page: Page, data: Uint8Array): void {
    this.#pages.push({ at: this.length, page, data });
    this.#lentBytes += data.byteLength;
    this.patch32(start, this.length - start + data.byteLength);
  }

  /** Owned bytes and pages in order. Ask for a part only when the one before has left: its page goes back then. */
  *parts(): Generator<Uint8Array> {
    const own = this.written();
    let done = 0;
    while (this.hasPages) {
      const { at, data } = this.#pages[0];
      yield own.subarray(done, at);
      done = at;
      yield data;
      give(this.#pages.shift()!.page, "pool");
    }
    yield own.subarray(done);
  }

  /** The first `sent` bytes have left. The rest is copied into bytes of its own, and nothing is lent any more. */
  sent(sent: number): void {
    if (sent === this.size) return this.clear();
    const rest = new Writer(this.size - sent);
    const own = this.written();
    let skip = sent;
    let done = 0;
    const add = (bytes: number, copy: (from: number, into: Uint8Array) => void) => {
      const from = Math.min(skip, bytes);
      skip -= from;
      if (from === bytes) return;
      copy(from, rest.reserve(bytes - from));
      rest.commit(bytes - from);
    };
    const addOwn = (end: number) => {
      add(end - done, (from, into) => into.set(own.subarray(done + from, end)));
      done = end;
    };
    for (const { at, lent } of this.#pieces) {
      addOwn(at);
      add(lent.bytes, (from, into) => lent.copy(from, into));
    }
    addOwn(this.length);
    this.clear();
    this.bytes(rest.written());
  }

  override clear(keep?: number): void {
    super.clear(keep);
    this.#pieces.length = 0;
    while (this.hasPages) give(this.#pages.pop()!.page, "pool");
    this.#lentBytes = 0;
  }
}
