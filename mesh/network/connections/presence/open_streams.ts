import type { MemberStream } from "../../tls/mod.ts";

/** The streams with one member, opened by either end. */
export class OpenStreams {
  /** With the time at which each was doubted. */
  readonly #streams = new Map<MemberStream, number>();

  get size(): number {
    return this.#streams.size;
  }

  /** When a byte last came on any of them, by performance.now(). */
  get heardAt(): number {
    return Math.max(...[...this.#streams.keys()].map(({ heardAt }) => heardAt));
  }

  add(stream: MemberStream): void {
    if (stream.isClosed) return;
    this.#streams.set(stream, -Infinity);
    stream.closed.subscribe(() => this.#streams.delete(stream));
  }

  /** Marks the streams as possibly broken without notice, as by a router's new address. A byte clears the mark. */
  doubt(): void {
    const now = performance.now();
    for (const [stream, doubtedAt] of this.#streams) {
      if (stream.heardAt > doubtedAt) this.#streams.set(stream, now);
    }
  }

  /** Closes those that were doubted before that time, and have been silent since. */
  closeDoubted(beforeAt: number): void {
    for (const [stream, doubtedAt] of this.#streams) {
      if (stream.heardAt <= doubtedAt && doubtedAt < beforeAt) stream.close();
    }
  }

  close(which: (stream: MemberStream) => boolean = () => true): void {
    for (const stream of [...this.#streams.keys()].filter(which)) stream.close();
  }
}
