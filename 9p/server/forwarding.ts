import { give, type Page } from "../../lib/pages/page.ts";
import { sparePage } from "../../lib/pages/spare_page.ts";
import type { RequestContext } from "./file_server.ts";

/** The call of a read whose bytes go to a client as they are. */
export interface ForwardingContext extends RequestContext {
  readonly forwarding?: Forwarding | undefined;
}

/**
 * Lets a read that ends later answer with a view of a page instead of bytes of its own, so that the reply is sent from the page.
 * It holds for the read into `into` alone: a file server may read other files for the same call, and keep their bytes.
 */
export class Forwarding {
  #page: Page | undefined;
  #isAwaited = false;

  constructor(readonly into: Uint8Array) {}

  /** Becomes the page's owner, unless it has one or nobody waits for the read. */
  keep(page: Page): boolean {
    if (!this.#isAwaited || this.#page) return false;
    this.#page = page;
    return true;
  }

  /** A copy of `data` to answer with. */
  copy(data: Uint8Array): Uint8Array {
    const page = this.#isAwaited && !this.#page ? sparePage(data) : undefined;
    if (!page) return data.slice();
    this.#page = page;
    return page.bytes.subarray(0, data.byteLength);
  }

  /** Hands over the page, if `data` lies in it. */
  pageOf(data: Uint8Array): Page | undefined {
    const page = this.#page;
    if (page?.bytes.buffer !== data.buffer) return undefined;
    this.#page = undefined;
    return page;
  }

  /** Keeps a page until the read has been answered or has failed. */
  until(replied: Promise<void>): Promise<void> {
    this.#isAwaited = true;
    return replied.finally(() => {
      this.#isAwaited = false;
      if (this.#page) give(this.#page, "pool");
    });
  }
}
