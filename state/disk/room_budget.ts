import { type Room, roomForVersions } from "./room.ts";

/** Free space is queried again after this many bytes or milliseconds. */
const ASKED_BYTES = 1024 * 1024;
const ASKED_MS = 100;

/** Grants disk space to a writer, without querying the disk for every write. */
export class RoomBudget {
  readonly #ask: () => Room | undefined;
  #room: Room | undefined;
  #askedMs = -Infinity;
  /** Bytes granted since the last query. */
  #taken = 0;

  /** `ask` returns undefined for a disk without a limit. */
  constructor(ask: () => Room | undefined) {
    this.#ask = ask;
  }

  /** For writes that were acknowledged: they may use most of the reserve. */
  takeForVersion(bytes: number): boolean {
    return bytes === 0 || this.#take(bytes, roomForVersions);
  }

  /** For writes that can wait or be skipped. They must leave the reserve untouched. */
  takeSpare(bytes: number): boolean {
    return this.#take(bytes, ({ free }) => free);
  }

  #take(bytes: number, limitOf: (room: Room) => number): boolean {
    const isStale = this.#room === undefined || performance.now() > this.#askedMs + ASKED_MS ||
      this.#taken + bytes > Math.min(ASKED_BYTES, limitOf(this.#room));
    if (isStale) {
      this.#room = this.#ask();
      this.#askedMs = performance.now();
      this.#taken = 0;
    }
    if (this.#room !== undefined && this.#taken + bytes > limitOf(this.#room)) return false;
    this.#taken += bytes;
    return true;
  }
}
