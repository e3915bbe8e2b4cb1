import { type Room, roomForVersions } from "./room.ts";

/** The disk is asked again after so many bytes or milliseconds. */
const ASKED_BYTES = 1024 * 1024;
const ASKED_MS = 100;

/** Grants bytes of a disk to a writer, without asking the disk for every write. */
export class RoomBudget {
  readonly #ask: () => Room | undefined;
  #room: Room | undefined;
  #askedMs = -Infinity;
  /** Bytes that were granted since the disk was asked. */
  #taken = 0;

  /** `ask` returns undefined for a disk without a limit. */
  constructor(ask: () => Room | undefined) {
    this.#ask = ask;
  }

  /** For writes that were acknowledged: they may use most of the reserve. */
  takeForVersion(bytes: number): boolean {
    return bytes === 0 || this.#take(bytes, roomForVersions);
  }

  /** For everything that can wait, or be done without: it leaves the reserve alone. */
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
