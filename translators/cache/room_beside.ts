import { NineError } from "../../os/mod.ts";

/**
 * Quota for disk space outside the cache: outputs being written, uncached results, and evicted files that are
 * still open. The space is charged to the user who started the run.
 *
 * An output's length is unknown in advance, so a started run continues to its manifest's limit, and a user
 * over quota cannot start another. Other users see that user's space capped at the quota, so one long output
 * does not stop them.
 */
export class RoomBeside {
  readonly #taken = new Map<string, number>();
  readonly #userBytesMax: number;

  constructor(readonly bytesMax: number) {
    this.#userBytesMax = bytesMax / 2;
  }

  get bytes(): number {
    return this.#taken.values().reduce((sum, bytes) => sum + bytes, 0);
  }

  /** Whether the user may start another file. `exceptBytes` are not counted. */
  isLeft(user: string, exceptBytes = 0): boolean {
    const own = Math.max(0, this.#of(user) - exceptBytes);
    if (own >= this.#userBytesMax) return false;
    let counted = own;
    for (const [name, bytes] of this.#taken) {
      if (name !== user) counted += Math.min(bytes, this.#userBytesMax);
    }
    return counted < this.bytesMax;
  }

  /** ENOSPC if the user may not start another output. */
  refusal(user: string, exceptBytes = 0): NineError | undefined {
    if (this.isLeft(user, exceptBytes)) return undefined;
    return new NineError(
      "ENOSPC",
      `The disk quota for long outputs is used up: outputs being written, and results that are read but no longer ` +
        `cached, take ${
          this.#of(user)
        } bytes for this user, and ${this.bytes} for all; the limits are ${this.#userBytesMax} and ` +
        `${this.bytesMax}. Close open computed files, or wait until runs end, and read the file again`,
    );
  }

  take(user: string, bytes: number): void {
    const taken = this.#of(user) + bytes;
    if (taken > 0) this.#taken.set(user, taken);
    else this.#taken.delete(user);
  }

  give(user: string, bytes: number): void {
    this.take(user, -bytes);
  }

  #of(user: string): number {
    return this.#taken.get(user) ?? 0;
  }
}
