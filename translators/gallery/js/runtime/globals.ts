/** The globals that QuickJS lacks and that pure packages expect. */
import { bytesOf, TextDecoder, TextEncoder } from "./encoding.ts";
import { host, STDERR } from "./host.ts";
import { Input } from "./input.ts";
import { withCollections } from "./output.ts";
import { TIMERS } from "./timers.ts";

export function defineGlobals(): void {
  const note = (...values: unknown[]) => host.write(STDERR, lineOf(values).toWellFormed());
  Object.assign(globalThis, {
    self: globalThis,
    TextDecoder,
    TextEncoder,
    ...TIMERS,
    structuredClone: (value: unknown) => clone(value, new Map()),
    console: { log: note, info: note, debug: note, warn: note, error: note, trace: note },
    crypto: { getRandomValues, randomUUID },
    Lux9: { readFile, readFolder: (path: string) => host.list(path).filter((name) => !/^\.\.?$/.test(name)) },
  });
  // QuickJS has seeded its own when the module was built.
  Math.random = random;
}

/** As `console.log` prints them. */
export function lineOf(values: readonly unknown[]): string {
  return `${values.map(shown).join(" ")}\n`;
}

export function shown(value: unknown): string {
  if (typeof value !== "object" || value instanceof Error || value instanceof RegExp) return String(value);
  try {
    return JSON.stringify(value, withCollections);
  } catch {
    // It has a cycle or a bigint.
    return Object.prototype.toString.call(value);
  }
}

function readFile(path: string): Input {
  const fd = host.open(path);
  try {
    return Input.of(new Input(fd).bytes());
  } finally {
    host.close(fd);
  }
}

function getRandomValues<T extends ArrayBufferView>(into: T): T {
  host.random(bytesOf(into));
  return into;
}

function randomUUID(): string {
  const bytes = getRandomValues(new Uint8Array(16));
  bytes[6] = bytes[6] & 0x0f | 0x40;
  bytes[8] = bytes[8] & 0x3f | 0x80;
  return bytes.toHex().replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

const words = new Uint32Array(256);
let wordsLeft = 0;

function random(): number {
  if (wordsLeft === 0) wordsLeft = getRandomValues(words).length;
  return ((words[--wordsLeft] >>> 11) * 2 ** 32 + words[--wordsLeft]) / 2 ** 53;
}

function clone(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value === "function" || typeof value === "symbol") {
    throw new DOMException(`A ${typeof value} cannot be cloned`, "DataCloneError");
  }
  if (typeof value !== "object" || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  const keep = <T>(copy: T): T => (copies.set(value, copy), copy);
  if (value instanceof Date) return keep(new Date(value));
  if (value instanceof RegExp) return keep(new RegExp(value));
  if (value instanceof ArrayBuffer) return keep(value.slice());
  if (ArrayBuffer.isView(value)) {
    return keep(Reflect.construct(value.constructor, [bytesOf(value).slice().buffer]));
  }
  if (value instanceof Error) return keep(Object.assign(new Error(value.message), { name: value.name }));
  if (value instanceof Map) {
    const copy = keep(new Map());
    for (const [key, one] of value) copy.set(clone(key, copies), clone(one, copies));
    return copy;
  }
  if (value instanceof Set) {
    const copy = keep(new Set());
    for (const one of value) copy.add(clone(one, copies));
    return copy;
  }
  const copy = keep(Array.isArray(value) ? new Array(value.length) : {});
  for (const [key, one] of Object.entries(value)) {
    // An assignment to `__proto__` would make no property.
    const property = { value: clone(one, copies), writable: true, enumerable: true, configurable: true };
    Object.defineProperty(copy, key, property);
  }
  return copy;
}
