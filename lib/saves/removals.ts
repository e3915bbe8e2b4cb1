import { evictOldest } from "../evict_oldest.ts";

/** A file that is created within this time after its removal counts as a replacement. */
export const REPLACEMENT_MS = 10_000;

interface Removal<Old> {
  readonly user: string;
  readonly old: Old;
  readonly untilMs: number;
  /** The replacements that are being written. */
  holds: number;
}

/**
 * The files that were removed a moment ago, with their contents. `mv` from another file system, `install` and some editors
 * remove a file before they write it anew. If the new text is refused, the server brings the old one back from here.
 */
export class Removals<Old> {
  readonly #byName = new Map<string, Removal<Old>>();
  #timer: number | undefined;

  /** Beyond `countMax`, the oldest removals are forgotten early. */
  constructor(readonly countMax: number, readonly now: () => number = () => performance.now()) {}

  note(name: string, user: string, old: Old): void {
    this.#byName.delete(name);
    evictOldest(this.#byName, this.countMax);
    this.#byName.set(name, { user, old, untilMs: this.now() + REPLACEMENT_MS, holds: 0 });
    this.#sweepLater();
  }

  /** The old contents, if this user has just removed the file. Another user's write must not undo a removal. */
  find(name: string, user: string): Old | undefined {
    const removal = this.#byName.get(name);
    return removal?.user === user && this.#lasts(removal) ? removal.old : undefined;
  }

  /** Keeps the old contents until the result is disposed of, however long the replacement takes to write. */
  hold(name: string, user: string): Disposable | undefined {
    if (this.find(name, user) === undefined) return undefined;
    const removal = this.#byName.get(name)!;
    removal.holds++;
    return { [Symbol.dispose]: () => void removal.holds-- };
  }

  /** To be called when the file has contents again, old or new. */
  forget(name: string): void {
    this.#byName.delete(name);
  }

  #lasts({ holds, untilMs }: Removal<Old>): boolean {
    return holds > 0 || this.now() < untilMs;
  }

  #sweepLater(): void {
    if (this.#timer !== undefined || this.#byName.size === 0) return;
    this.#timer = Number(setTimeout(() => {
      this.#timer = undefined;
      for (const [name, removal] of this.#byName) if (!this.#lasts(removal)) this.#byName.delete(name);
      this.#sweepLater();
    }, REPLACEMENT_MS));
    Deno.unrefTimer(this.#timer);
  }
}
