import { LongDecimal } from "../numbers.ts";
import { Blob, File } from "./blob.ts";

const ERRORS = [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];
const BOXES = [Boolean, Number, String, BigInt];
const OPAQUE =
  /^(Symbol|Promise|Weak\w+|URL\w*|Headers|FormData|Request|Response|\w+Stream|.*(Iterator|Generator))$/;

/** `structuredClone` of the HTML Standard. */
export function clone(value: unknown, options?: { transfer?: Iterable<ArrayBuffer> }): unknown {
  const moved = [...options?.transfer ?? []];
  if (moved.some((one, i) => !(one instanceof ArrayBuffer) || one.detached || moved.indexOf(one) < i)) {
    throw new DOMException("Only an ArrayBuffer can be transferred, and only once", "DataCloneError");
  }
  const copy = copyOf(value, new Map());
  for (const buffer of moved) buffer.transfer(0);
  return copy;
}

function copyOf(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value === "function" || typeof value === "symbol") throw refusal(typeof value);
  if (typeof value !== "object" || value === null || value instanceof SharedArrayBuffer) return value;
  if (value instanceof LongDecimal) return value;
  if (copies.has(value)) return copies.get(value);
  const tag = Reflect.get(value, Symbol.toStringTag);
  if (tag && OPAQUE.test(tag)) throw refusal(tag);
  const keep = <T>(copy: T): T => (copies.set(value, copy), copy);
  // An assignment to `__proto__` would make no property.
  const define = (copy: object, key: string, enumerable: boolean) =>
    Object.defineProperty(copy, key, {
      value: copyOf(Reflect.get(value, key), copies),
      writable: true,
      enumerable,
      configurable: true,
    });
  if (value instanceof Date) return keep(new Date(value));
  if (value instanceof RegExp) return keep(new RegExp(value));
  if (value instanceof File) return keep(new File([value], value.name, value));
  if (value instanceof Blob) return keep(new Blob([value], value));
  if (value instanceof DOMException) return keep(new DOMException(value.message, value.name));
  if (BOXES.some((box) => value instanceof box)) return keep(Object(value.valueOf()));
  if (value instanceof ArrayBuffer) {
    const copy = keep(new ArrayBuffer(value.byteLength, value.resizable ? value : undefined));
    new Uint8Array(copy).set(new Uint8Array(value));
    return copy;
  }
  if (ArrayBuffer.isView(value)) {
    const length = "length" in value ? value.length : value.byteLength;
    return keep(
      Reflect.construct(Reflect.get(globalThis, tag), [
        copyOf(value.buffer, copies),
        value.byteOffset,
        length,
      ]),
    );
  }
  if (value instanceof Error) {
    const copy = keep(new (ERRORS.find(({ name }) => name === value.name) ?? Error)(value.message));
    for (const key of ["stack", "cause"]) if (key in value) define(copy, key, false);
    return copy;
  }
  if (value instanceof Map) {
    const copy = keep(new Map());
    for (const [key, one] of value) copy.set(copyOf(key, copies), copyOf(one, copies));
    return copy;
  }
  if (value instanceof Set) {
    const copy = keep(new Set());
    for (const one of value) copy.add(copyOf(one, copies));
    return copy;
  }
  const copy = keep(Array.isArray(value) ? new Array(value.length) : {});
  for (const key of Object.keys(value)) define(copy, key, true);
  return copy;
}

function refusal(kind: string): DOMException {
  return new DOMException(`A ${kind} cannot be cloned`, "DataCloneError");
}
