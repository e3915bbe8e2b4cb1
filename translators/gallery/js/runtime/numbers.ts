/** The numbers that Lux9 parses for a script. Each keeps its digits, or its use fails, since a rounded one gives wrong results in silence. */
import { host, type LongNumberWatcher } from "./host.ts";

type Long = bigint | LongDecimal;

const { rawJSON } = JSON as unknown as { rawJSON(text: string): object };
const INTEGER = /^-?\d+$/;
const PARTS = /^-?(\d+)\.?(\d*)(?:e([-+]?\d+))?$/i;
/** Of `toPrecision`. */
const PRECISION_MAX = 100;
/** `toFixed` of 1e999999999 would fill the memory with zeros. */
const WHOLE_DIGITS_MAX = 1000;

/** By their values, so that `===`, `Set` and `Map` treat equal ones as equal. */
const decimals = new Map<string, LongDecimal>();
let hasLongNumbers = false;
/** The parsed long numbers by the number that they round to. Few scripts ask, so they wait in `unindexed` until then. */
const byRounded = new Map<number, Long>();
const unindexed: Long[] = [];

export function parseJson(text: string): unknown {
  return host.parseJson(text, numberOf);
}

/** The value of a number in JSON's spelling. */
export function numberOf(text: string): number | Long {
  const number = Number(text);
  const isInteger = INTEGER.test(text);
  if (isInteger ? Number.isSafeInteger(number) : isSpellingOf(number, text)) return number;
  if (!hasLongNumbers) expectLongNumbers();
  const long = isInteger ? BigInt(text) : decimalOf(text);
  unindexed.push(long);
  return long;
}

function decimalOf(text: string): Long {
  const { digits, exponent } = partsOf(text);
  const sign = text.startsWith("-") ? "-" : "";
  // 1800000000000000001.0 must equal 1800000000000000001. But 1e400 is not written out.
  if (exponent >= digits.length && exponent <= text.length) {
    return BigInt(sign + digits.padEnd(exponent, "0"));
  }
  const key = `${sign}${digits}e${exponent}`;
  if (!decimals.has(key)) decimals.set(key, new LongDecimal(text));
  return decimals.get(key)!;
}

/** A decimal that a `number` cannot hold. It extends `Number` so that packages ask for its value, instead of taking it for `{}`. */
export class LongDecimal extends Number {
  readonly #text: string;

  constructor(text: string) {
    super(text);
    // A parameter may have leading zeros, which JSON forbids.
    this.#text = text.replace(/^(-?)0+(?=\d)/, "$1");
  }

  override valueOf(): never {
    throw new RangeError(
      `${this.#text} has more digits than a number holds: use Number(String(value)) to round it, or String(value) for its digits`,
    );
  }

  override toString(radix = 10): string {
    if (radix !== 10) {
      throw new RangeError(`${this.#text} has too many digits to be written in base ${radix}`);
    }
    return this.#text;
  }

  toJSON(): object {
    return rawJSON(this.#text);
  }

  override toFixed(places = 0): string {
    // As for a number, this fails if the argument is out of range.
    const count = (0).toFixed(places).slice("0.".length).length;
    const { digits, exponent } = partsOf(this.#text);
    if (exponent > WHOLE_DIGITS_MAX) return this.#text;
    const kept = rounded(digits, exponent + count).padStart(count + 1, "0");
    return this.#sign + withPoint(kept, kept.length - count);
  }

  override toExponential(places?: number): string {
    const { digits, exponent } = this.#significant(places === undefined ? undefined : Math.trunc(places) + 1);
    return `${this.#sign}${withPoint(digits, 1)}e${exponent > 0 ? "+" : ""}${exponent - 1}`;
  }

  override toPrecision(precision?: number): string {
    if (precision === undefined) return this.#text;
    const { digits, exponent } = this.#significant(Math.trunc(precision));
    if (exponent < -5 || exponent > digits.length) return this.toExponential(digits.length - 1);
    const zeros = "0".repeat(Math.max(1 - exponent, 0));
    return this.#sign + withPoint(zeros + digits, Math.max(exponent, 1));
  }

  get #sign(): string {
    return this.#text.startsWith("-") ? "-" : "";
  }

  /** As `partsOf`, but rounded to so many digits. */
  #significant(count: number | undefined): { digits: string; exponent: number } {
    const parts = partsOf(this.#text);
    if (count === undefined) return parts;
    if (!(count >= 1 && count <= PRECISION_MAX + 1)) throw new RangeError("invalid number of digits");
    const kept = rounded(parts.digits, count);
    return { digits: kept.slice(0, count), exponent: parts.exponent + kept.length - count };
  }
}

/** The first digits, with a half rounded up. A carry makes one more. */
function rounded(digits: string, count: number): string {
  if (count < 0) return "0";
  return String(BigInt(digits.slice(0, count).padEnd(count, "0")) + (digits[count] >= "5" ? 1n : 0n));
}

function withPoint(digits: string, at: number): string {
  return at < digits.length ? `${digits.slice(0, at)}.${digits.slice(at)}` : digits;
}

/** For a replacer of `JSON.stringify`, which refuses a bigint. */
export function withDigits(value: unknown): unknown {
  return typeof value === "bigint" ? rawJSON(`${value}`) : value;
}

/** QuickJS's own errors do not say where a bigint has come from. */
export function adviceOnNumbers(message: string): string[] {
  return hasLongNumbers && /bigint/i.test(message)
    ? ["an integer beyond 2^53 is a bigint: calculate with BigInt(value), or round it with Number(value)"]
    : [];
}

/** Many programs print a float with more digits than it needs, such as 0.1 as 0.10000000000000001. That is still this float. */
function isSpellingOf(number: number, text: string): boolean {
  const shortest = String(number);
  if (shortest === text || !PARTS.test(text)) return true;
  const { digits, exponent } = partsOf(text);
  if (digits === "") return true;
  if (!Number.isFinite(number) || digits.length > PRECISION_MAX) return false;
  return [shortest, number.toPrecision(digits.length)].map(partsOf)
    .some((printed) => printed.digits === digits && printed.exponent === exponent);
}

/** The significant digits, and the power of ten that makes 0.DIGITS the number's size. */
function partsOf(text: string): { digits: string; exponent: number } {
  const [, whole, fraction, power = "0"] = PARTS.exec(text)!;
  const digits = (whole + fraction).replace(/^0+/, "");
  let end = digits.length;
  while (digits[end - 1] === "0") end--;
  return { digits: digits.slice(0, end), exponent: Number(power) + digits.length - fraction.length };
}

/** Until the first long number, the language is as in Node. */
function expectLongNumbers(): void {
  hasLongNumbers = true;
  // The script's own JSON.stringify must be able to write the data that it was given.
  if (!Object.hasOwn(BigInt.prototype, "toJSON")) {
    Object.defineProperty(BigInt.prototype, "toJSON", {
      value(this: bigint): unknown {
        return Number.isSafeInteger(Number(this)) ? this : withDigits(this);
      },
      writable: true,
      configurable: true,
    });
  }
  // An amount needs these whether or not it is whole.
  for (const name of ["toFixed", "toPrecision", "toExponential"] as const) {
    Reflect.defineProperty(BigInt.prototype, name, {
      value(this: bigint, count?: number): string {
        return new LongDecimal(`${this}`)[name](count);
      },
      writable: true,
      configurable: true,
    });
  }
  host.watchLongNumbers(WATCHER);
}

/** In `row.id === 1800000000000000001` and `rows.get(1800000000000000001)` the literal is rounded, so no row would match. */
const WATCHER: LongNumberWatcher = {
  compared: (value) => isLong(value) ? refusalOfComparison(value) : undefined,
  missed(key) {
    const long = roundingTo(key);
    return long === undefined ? undefined : refusalOfComparison(long);
  },
  named(key) {
    const long = roundingTo(key);
    return long === undefined || `${long}` === `${key}` ? undefined : refusalOfComparison(long);
  },
  parseInt(value, radix) {
    if (!isLong(value)) return undefined;
    if (![0, 10].includes(Number(radix ?? 0))) {
      throw new RangeError(`${value} has too many digits for parseInt in base ${radix}`);
    }
    return typeof value === "bigint" ? value : wholePartOf(value);
  },
  parseFloat: (value) => isLong(value) ? value : undefined,
  isFinite: (value) => isLong(value) ? true : undefined,
  isInteger(value) {
    if (!isLong(value)) return undefined;
    const { digits, exponent } = partsOf(`${value}`);
    return exponent >= digits.length;
  },
};

/** A long number of the input that rounds to this one. */
function roundingTo(number: number): Long | undefined {
  for (const long of unindexed.splice(0)) byRounded.set(Number(`${long}`), long);
  return byRounded.get(number);
}

function wholePartOf(value: LongDecimal): number | Long {
  const { digits, exponent } = partsOf(`${value}`);
  if (exponent >= digits.length) return value;
  const sign = `${value}`.startsWith("-") ? "-" : "";
  return numberOf(sign + (exponent > 0 ? digits.slice(0, exponent) : "0"));
}

export function isLong(value: unknown): value is Long {
  return typeof value === "bigint" ? !Number.isSafeInteger(Number(value)) : value instanceof LongDecimal;
}

function refusalOfComparison(value: Long): string {
  const exact = typeof value === "bigint" ? `write the number as ${value}n` : "compare String(value)";
  return `${value} is compared with a number that is too short for its digits: ${exact}\n`;
}
