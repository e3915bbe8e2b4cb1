import type { Dentry } from "./dentry.ts";

/** A name in the order of its making; the dentry is undefined once the name is gone. */
interface Slot {
  readonly cookie: number;
  place: Dentry | undefined;
}

/**
 * The names in a directory. Each gets a cookie that grows, so that a listing goes on where it was whatever is added or
 * removed meanwhile (rule R29).
 */
export class Directory {
  readonly #byName = new Map<string, Dentry>();
  #slots: Slot[] = [];
  #lastCookie = 0;
  /** How many of the names are directories: each links back by its "..". */
  folders = 0;
  #removed = 0;

  get size(): number {
    return this.#byName.size;
  }

  get(name: string): Dentry | undefined {
    return this.#byName.get(name);
  }

  /** Adds a dentry whose name is free here. */
  add(dentry: Dentry): void {
    this.#byName.set(dentry.name, dentry);
    if (dentry.inode.directory) this.folders++;
    dentry.cookie = ++this.#lastCookie;
    this.#slots.push({ cookie: dentry.cookie, place: dentry });
  }

  remove(dentry: Dentry): void {
    this.#byName.delete(dentry.name);
    if (dentry.inode.directory) this.folders--;
    this.#slots[this.#after(dentry.cookie - 1)].place = undefined;
    if (++this.#removed * 2 > this.#slots.length) {
      this.#slots = this.#slots.filter((slot) => slot.place);
      this.#removed = 0;
    }
  }

  /** At most `max` dentries behind the cookie, oldest first. */
  list(cookie: number, max: number): Dentry[] {
    const dentries: Dentry[] = [];
    for (let i = this.#after(cookie); i < this.#slots.length && dentries.length < max; i++) {
      const { place } = this.#slots[i];
      if (place) dentries.push(place);
    }
    return dentries;
  }

  /** The index of the first slot with a higher cookie. */
  #after(cookie: number): number {
    let low = 0;
    let high = this.#slots.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#slots[middle].cookie <= cookie) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
