import type { Principal } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { jsonLine } from "./feed.ts";

/** The approximate overhead of a line. */
const LINE_BYTES = 128;

interface Line {
  /** Arrival order among all users. */
  readonly number: number;
  readonly bytes: Uint8Array;
}

/** One user's lines, oldest first. */
interface Own {
  readonly lines: Line[];
  bytes: number;
}

/**
 * The latest errors of all users, within a byte limit. The user with the most loses the oldest first, so that
 * one user's errors never evict those of a user with fewer.
 */
export class Errors {
  readonly #users = new Map<Principal, Own>();
  #bytes = 0;
  #count = 0;

  constructor(readonly bytesMax: number) {}

  /** The size of the kept lines. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Adds a line, which is made into bytes here, once for all readers. */
  add(user: Principal, line: object): void {
    const bytes = jsonLine(line);
    const own = this.#users.getOrInsert(user, { lines: [], bytes: 0 });
    own.lines.push({ number: this.#count++, bytes });
    own.bytes += LINE_BYTES + bytes.byteLength;
    this.#bytes += LINE_BYTES + bytes.byteLength;
    while (this.#bytes > this.bytesMax) this.#dropOne();
  }

  /** The lines of one user, or of all, as they came. */
  of(user?: Principal): Uint8Array {
    const lines = user !== undefined
      ? this.#users.get(user)?.lines ?? []
      : [...this.#users.values()].flatMap((own) => own.lines).sort((a, b) => a.number - b.number);
    return concatenate(lines.map(({ bytes }) => bytes));
  }

  #dropOne(): void {
    let most: [Principal, Own] | undefined;
    for (const entry of this.#users) if (!most || entry[1].bytes > most[1].bytes) most = entry;
    const [user, own] = most!;
    const size = LINE_BYTES + own.lines.shift()!.bytes.byteLength;
    own.bytes -= size;
    this.#bytes -= size;
    if (own.lines.length === 0) this.#users.delete(user);
  }
}
