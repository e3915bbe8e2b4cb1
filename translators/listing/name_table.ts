/** The columns of a row. */
const PARENT = 0;
const HASH = 1;
const FIRST = 2;
const LAST = 3;
const NEXT = 4;
const COLUMNS = 5;

/**
 * A tree of names, each with some numbers. Rows are numbered in the order in which they were added, and row 0 is the root.
 * It is a hash table in typed arrays: a Map of a million names takes thrice the memory, and stalls when it grows.
 */
export class NameTable {
  readonly #names: string[] = [""];
  /** Random, so that an archive cannot choose names that collide. */
  readonly #seed = crypto.getRandomValues(new Int32Array(1))[0];
  #rows: Int32Array;
  #values: Float64Array;
  /** Row numbers; 0 is a free slot. */
  #slots: Int32Array;

  /** With room for `expected` names before it grows, and `width` values for each. */
  constructor(expected: number, readonly width: number) {
    this.#rows = new Int32Array((expected + (expected >> 2) + 16) * COLUMNS);
    this.#values = new Float64Array(this.#rows.length / COLUMNS * width);
    this.#slots = this.#newSlots();
  }

  get size(): number {
    return this.#names.length;
  }

  name(row: number): string {
    return this.#names[row];
  }

  /** 0 until it is set. */
  value(row: number, column: number): number {
    return this.#values[row * this.width + column];
  }

  setValues(row: number, values: ArrayLike<number>): void {
    this.#values.set(values, row * this.width);
  }

  /** The child that was added after `previous`, or the first for 0; 0 if there is none. */
  next(parent: number, previous: number): number {
    if (previous === 0) return this.#rows[parent * COLUMNS + FIRST];
    const row = previous * COLUMNS;
    return this.#rows[row + PARENT] === parent ? this.#rows[row + NEXT] : 0;
  }

  /** 0 if there is no such name. */
  find(parent: number, name: string): number {
    return this.#slots[this.#slotOf(parent, name, this.#hashOf(parent, name))];
  }

  findOrAdd(parent: number, name: string): number {
    if (this.size * COLUMNS === this.#rows.length) this.#grow();
    const hash = this.#hashOf(parent, name);
    const slot = this.#slotOf(parent, name, hash);
    if (this.#slots[slot] !== 0) return this.#slots[slot];
    const row = this.#slots[slot] = this.#names.push(name) - 1;
    const rows = this.#rows;
    rows[row * COLUMNS + PARENT] = parent;
    rows[row * COLUMNS + HASH] = hash;
    const last = rows[parent * COLUMNS + LAST];
    rows[last === 0 ? parent * COLUMNS + FIRST : last * COLUMNS + NEXT] = row;
    return rows[parent * COLUMNS + LAST] = row;
  }

  #slotOf(parent: number, name: string, hash: number): number {
    const mask = this.#slots.length - 1;
    for (let slot = hash & mask;; slot = slot + 1 & mask) {
      const row = this.#slots[slot];
      if (row === 0 || this.#rows[row * COLUMNS + PARENT] === parent && this.#names[row] === name) {
        return slot;
      }
    }
  }

  #hashOf(parent: number, name: string): number {
    let hash = Math.imul(this.#seed ^ parent, 0x9e3779b1);
    for (let i = 0; i < name.length; i++) {
      hash = Math.imul(hash ^ name.charCodeAt(i), 0x85ebca6b);
      hash ^= hash >>> 15;
    }
    return hash;
  }

  /** At most two thirds of them are ever taken. */
  #newSlots(): Int32Array {
    return new Int32Array(2 ** Math.ceil(Math.log2(1.5 * this.#rows.length / COLUMNS)));
  }

  #grow(): void {
    const rows = new Int32Array(2 * this.#rows.length);
    rows.set(this.#rows);
    this.#rows = rows;
    const values = new Float64Array(2 * this.#values.length);
    values.set(this.#values);
    this.#values = values;
    const slots = this.#slots = this.#newSlots();
    for (let row = 1; row < this.size; row++) {
      let slot = rows[row * COLUMNS + HASH] & slots.length - 1;
      while (slots[slot] !== 0) slot = slot + 1 & slots.length - 1;
      slots[slot] = row;
    }
  }
}
