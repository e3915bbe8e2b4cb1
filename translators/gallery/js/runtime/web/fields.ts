/** Headers and FormData: lists of names with values. */
import { Blob, File } from "./blob.ts";

abstract class Fields<Value> {
  abstract entries(): IteratorObject<[string, Value]>;

  [Symbol.iterator](): IteratorObject<[string, Value]> {
    return this.entries();
  }

  keys(): IteratorObject<string> {
    return this.entries().map(([name]) => name);
  }

  values(): IteratorObject<Value> {
    return this.entries().map(([, value]) => value);
  }

  forEach(callback: (value: Value, name: string, fields: this) => void, self?: unknown): void {
    for (const [name, value] of this) callback.call(self, value, name, this);
  }
}

export class Headers extends Fields<string> {
  readonly #values = new Map<string, string[]>();

  constructor(init: object = {}) {
    super();
    for (const pair of Symbol.iterator in init ? init as Iterable<string[]> : Object.entries(init)) {
      if (pair.length !== 2) throw new TypeError("A header is a name and a value");
      this.append(pair[0], pair[1]);
    }
  }

  append(name: string, value: string): void {
    this.#values.set(headerName(name), [...this.#values.get(headerName(name)) ?? [], headerValue(value)]);
  }

  set(name: string, value: string): void {
    this.#values.set(headerName(name), [headerValue(value)]);
  }

  get(name: string): string | null {
    return this.#values.get(headerName(name))?.join(headerName(name) === "cookie" ? "; " : ", ") ?? null;
  }

  getSetCookie(): string[] {
    return [...this.#values.get("set-cookie") ?? []];
  }

  has(name: string): boolean {
    return this.#values.has(headerName(name));
  }

  delete(name: string): void {
    this.#values.delete(headerName(name));
  }

  *entries(): Generator<[string, string]> {
    for (const name of [...this.#values.keys()].sort()) {
      for (const value of name === "set-cookie" ? this.getSetCookie() : [this.get(name)]) {
        if (value !== null) yield [name, value];
      }
    }
  }
}

function headerName(name: string): string {
  if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name)) {
    throw new TypeError(`${JSON.stringify(name)} is no valid name of a header`);
  }
  return `${name}`.toLowerCase();
}

function headerValue(given: string): string {
  const value = `${given}`.replace(/^[ \t\r\n]+|[ \t\r\n]+$/g, "");
  if (/[\0\r\n\u0100-\uffff]/.test(value)) {
    throw new TypeError(`${JSON.stringify(value)} is no valid value of a header`);
  }
  return value;
}

export class FormData extends Fields<string | File> {
  #entries: [string, string | File][] = [];

  constructor(form?: unknown) {
    super();
    if (form !== undefined) throw new TypeError("FormData takes no argument: use append");
  }

  append(name: string, value: unknown, filename?: string): void {
    this.#entries.push([`${name}`, formValue(value, filename)]);
  }

  set(name: string, value: unknown, filename?: string): void {
    const first = this.#entries.findIndex(([one]) => one === `${name}`);
    this.delete(name);
    this.#entries.splice(first < 0 ? Infinity : first, 0, [`${name}`, formValue(value, filename)]);
  }

  get(name: string): string | File | null {
    return this.getAll(name)[0] ?? null;
  }

  getAll(name: string): (string | File)[] {
    return this.#entries.filter(([one]) => one === `${name}`).map(([, value]) => value);
  }

  has(name: string): boolean {
    return this.get(name) !== null;
  }

  delete(name: string): void {
    this.#entries = this.#entries.filter(([one]) => one !== `${name}`);
  }

  *entries(): Generator<[string, string | File]> {
    for (let i = 0; i < this.#entries.length; i++) yield [...this.#entries[i]];
  }
}

function formValue(value: unknown, filename: string | undefined): string | File {
  if (value instanceof File && filename === undefined) return value;
  if (value instanceof Blob) return new File([value], filename ?? "blob", value);
  if (filename !== undefined) throw new TypeError("Only a Blob can have a file name");
  return `${value}`.toWellFormed();
}
