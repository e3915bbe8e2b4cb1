import type { DiskFile } from "../disk/mod.ts";
import { isWhole, lengthAt, numberAt, PAYLOAD_MAX, RECORD_HEADER } from "./record.ts";
import { SEGMENT_HEADER } from "./segment.ts";

/** Bytes read at once. */
const WINDOW = 1 << 20;

/** Iterates over the records of one segment, and verifies each. */
export class Scan {
  /** The fields of the current record. `payload` is a view that is valid until the next record. */
  number = 0;
  type = 0;
  payload: Uint8Array = new Uint8Array(0);
  /** Where its payload starts. */
  payloadAt = 0;
  /** Where the next record starts. */
  at: number;
  /** The number that the next record must have. */
  expected: number;
  readonly file: DiskFile;
  readonly salt: number;
  #size: number;
  #window = new Uint8Array(WINDOW);
  #windowAt = 0;
  #windowEnd = 0;

  constructor(file: DiskFile, salt: number, expected: number, at = SEGMENT_HEADER) {
    this.file = file;
    this.salt = salt;
    this.expected = expected;
    this.at = at;
    this.#size = file.size();
  }

  /** How long the segment is. */
  get size(): number {
    return this.#size;
  }

  /** Discards the read-ahead: a record that was half written then may be complete now. */
  refresh(): void {
    this.#windowAt = this.#windowEnd = 0;
    this.#size = this.file.size();
  }

  /**
   * Advances to the next record. Returns `bad` and stays in place if that record is corrupt or has the wrong
   * number.
   */
  next(): "record" | "end" | "bad" {
    if (this.at >= this.#size) {
      this.#size = this.file.size();
      if (this.at >= this.#size) return "end";
    }
    return this.#take(this.at, this.expected, this.expected) ? "record" : "bad";
  }

  /**
   * After `bad`, searches for the next good record with at least the expected number, and returns whether
   * there is one. `next` then returns that record.
   */
  resume(): boolean {
    for (let at = this.at + 1; at + RECORD_HEADER <= this.#size; at++) {
      // Each skipped record takes at least a header, so the distance bounds the number.
      const last = this.expected + Math.ceil((at - this.at) / RECORD_HEADER);
      if (!this.#take(at, this.expected, last)) continue;
      this.at = at;
      this.expected = this.number;
      return true;
    }
    return false;
  }

  #take(at: number, first: number, last: number): boolean {
    if (at + RECORD_HEADER > this.#size) return false;
    let found = this.#load(at, RECORD_HEADER);
    const number = numberAt(this.#window, found);
    if (number < first || number > last) return false;
    const length = lengthAt(this.#window, found);
    if (length > PAYLOAD_MAX || at + RECORD_HEADER + length > this.#size) return false;
    found = this.#load(at, RECORD_HEADER + length);
    if (!isWhole(this.#window, found, length, this.salt, at)) return false;
    this.number = number;
    this.type = this.#window[found + 16];
    this.payload = this.#window.subarray(found + RECORD_HEADER, found + RECORD_HEADER + length);
    this.payloadAt = at + RECORD_HEADER;
    this.at = at + RECORD_HEADER + length;
    this.expected = number + 1;
    return true;
  }

  /** Loads `length` bytes from `at` on into the window, and returns their offset in it. */
  #load(at: number, length: number): number {
    if (at < this.#windowAt || at + length > this.#windowEnd) {
      if (length > this.#window.length) this.#window = new Uint8Array(length);
      const got = this.file.pread(this.#window, at);
      this.#windowAt = at;
      this.#windowEnd = at + got;
      // If the file was truncated meanwhile, fill with zeros, which are never a valid record.
      if (got < length) this.#window.fill(0, got, length);
    }
    return at - this.#windowAt;
  }
}
