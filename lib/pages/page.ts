/**
 * Pages of memory that a node shares with the process of one server. A page has one owner at a time, and `give` ends the
 * giver's view of it.
 */
import { NineError } from "../../os/mod.ts";

export const PAGE_BYTES = 1024 * 1024;

/** The pages of one connection, as one of its two ends has them. */
export interface Pages {
  /** A page from the pool; undefined if none is free. Only the client's end has the pool. */
  take(): Page | undefined;
  /** The page that the peer has given. Throws EPROTO unless the peer was its owner. */
  accept(number: number): Page;
}

/** The right to use one page, from `take` or `accept` until `give`. */
export interface Page {
  readonly number: number;
  /** All of the page. This view and all made from it are empty after `give`. */
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/** Who owns a page, as this process sees it. */
export type Owner = "pool" | "here" | "peer";

/**
 * Hands a page on, and empties every view of it in this process. A later use throws. The variable's type becomes `never`,
 * and the lint rule `pages/no-use-after-give` reports the uses that types let through.
 */
export function give(page: Page, to: "pool" | "peer"): asserts page is never {
  (page as Ownership).end(to);
}

/** The memory of one page, which outlives its owners. */
export class Slot {
  #owner: Owner;
  #buffer: ArrayBuffer;
  #isViewed = false;

  constructor(readonly number: number, buffer: ArrayBuffer, owner: Owner, readonly onPooled?: () => void) {
    this.#buffer = buffer;
    this.#owner = owner;
  }

  get owner(): Owner {
    return this.#owner;
  }

  /** Makes the caller the owner. */
  takeFrom(owner: "pool" | "peer"): Page {
    if (this.#owner !== owner) {
      throw new NineError("EPROTO", `Page ${this.number} was given twice: the ${owner} does not own it`);
    }
    this.#owner = "here";
    return new Ownership(this);
  }

  view(): Uint8Array<ArrayBuffer> {
    if (this.#buffer.detached) {
      throw new NineError(
        "EIO",
        `Page ${this.number} is lost: the buffer of a read or write was transferred; transfer a copy instead`,
      );
    }
    this.#isViewed = true;
    return new Uint8Array(this.#buffer);
  }

  handTo(owner: "pool" | "peer"): void {
    // At an unchanged length V8 moves the memory to the new buffer without a copy.
    if (this.#isViewed && !this.#buffer.detached) this.#buffer = this.#buffer.transfer();
    this.#isViewed = false;
    this.#owner = owner;
    if (owner === "pool") this.onPooled?.();
  }
}

class Ownership implements Page {
  readonly number: number;
  #slot: Slot | undefined;

  constructor(slot: Slot) {
    this.number = slot.number;
    this.#slot = slot;
  }

  get bytes(): Uint8Array<ArrayBuffer> {
    return this.#owned().view();
  }

  end(to: "pool" | "peer"): void {
    const slot = this.#owned();
    this.#slot = undefined;
    slot.handTo(to);
  }

  #owned(): Slot {
    if (!this.#slot) throw new TypeError(`Page ${this.number} is used after it was given`);
    return this.#slot;
  }
}
