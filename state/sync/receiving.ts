import { type SignedRecord, unpackRecord } from "../record/mod.ts";
import { type Author, Malformed } from "../tree/mod.ts";
import { MESSAGE_BYTES_MAX, type Records } from "./protocol/messages.ts";
import { WINDOW_BYTES } from "./sending.ts";
import type { Numbers } from "./protocol/vector.ts";

/** The approximate size of a batch that is applied at once, which bounds how long clients wait. */
export const BATCH_BYTES = 1024 * 1024;
/** A small record takes some tenths of a millisecond. */
const BATCH_RECORDS = 1000;

/** Buffers received records until they are applied. */
export class Receiving {
  readonly #lacking: Numbers;
  readonly #promised: Numbers;
  readonly #batchBytes: number;
  #waiting: { readonly signed: SignedRecord; readonly bytes: number }[] = [];
  /** The size of the waiting records and of the last batch. */
  #bytes = 0;
  #handedOut = 0;
  #count = 0;
  #isLast: boolean;

  /** `own` is this replica's version vector at the start of the session, and `promised` is the peer's. */
  constructor(own: Numbers, promised: Numbers, batchBytes = BATCH_BYTES) {
    this.#lacking = own;
    this.#promised = promised;
    this.#batchBytes = batchBytes;
    this.#isLast = [...promised].every(([author, number]) => number <= (own.get(author) ?? 0));
  }

  /** Whether the last record has arrived and was handed out. */
  get isThrough(): boolean {
    return this.#isLast && this.#waiting.length === 0;
  }

  /** How many records were handed out. */
  get count(): number {
    return this.#count;
  }

  /**
   * Buffers records and returns their size. Throws Malformed for an unrequested record, or if the peer
   * overruns the window.
   */
  receive({ records, isLast }: Records): number {
    if (this.#isLast) throw new Malformed("Records arrived after the last one");
    let taken = 0;
    for (const bytes of records) {
      const signed = unpackRecord(bytes);
      const { author, number } = signed.record;
      if (!this.#isDue(author, number)) {
        throw new Malformed(`Record ${number} of ${author} arrived, but was not requested`);
      }
      this.#waiting.push({ signed, bytes: bytes.length });
      taken += bytes.length;
    }
    this.#bytes += taken;
    if (this.#bytes > WINDOW_BYTES + MESSAGE_BYTES_MAX) {
      throw new Malformed(`${this.#bytes} bytes of records arrived before any were acknowledged`);
    }
    this.#isLast = isLast;
    return taken;
  }

  /**
   * The next batch, with at least one record if any is waiting. Call it once the previous batch is applied or
   * refused.
   */
  next(): SignedRecord[] {
    this.#bytes -= this.#handedOut;
    let count = 0;
    this.#handedOut = 0;
    const most = Math.min(this.#waiting.length, BATCH_RECORDS);
    while (count < most && (count === 0 || this.#handedOut < this.#batchBytes)) {
      this.#handedOut += this.#waiting[count++].bytes;
    }
    const batch = this.#waiting.slice(0, count).map(({ signed }) => signed);
    this.#waiting = this.#waiting.slice(count);
    this.#count += count;
    return batch;
  }

  #isDue(author: Author, number: number): boolean {
    return number > (this.#lacking.get(author) ?? 0) && number <= (this.#promised.get(author) ?? 0);
  }
}
