/** An entry of a register map, and its value as text and as the bytes of the line. */
import { NineError } from "lux9";

const BYTES = { u16: 2, i16: 2, u32: 4, i32: 4, u64: 8, i64: 8, f32: 4, f64: 8 } as const;

/** As lux9.yaml has it, after its schema: exactly one of the four tables gives an address. */
export interface Register {
  readonly coil?: number;
  readonly discrete?: number;
  readonly holding?: number;
  readonly input?: number;
  readonly id?: number;
  readonly type?: keyof typeof BYTES;
  /** `little`: the lowest 16 bits come first. */
  readonly words?: "big" | "little";
  readonly scale?: number;
  readonly unit?: string;
  readonly write?: boolean;
  readonly min?: number;
  readonly max?: number;
}

const NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;

function isBit({ coil, discrete }: Register): boolean {
  return (coil ?? discrete) !== undefined;
}

/** How many coils or registers the value takes. */
export function countOf(register: Register): number {
  return isBit(register) ? 1 : BYTES[register.type ?? "u16"] / 2;
}

/** The contents of the register's file, such as `230.1 V`. */
export function textOf(register: Register, data: Uint8Array): string {
  if (isBit(register)) return `${data[0] & 1}`;
  const { type = "u16", scale = 1, unit } = register;
  const bytes = inOrder(register, data);
  const view = new DataView(bytes.buffer);
  const whole = bytes.reduce((sum, byte) => sum << 8n | BigInt(byte), 0n);
  const raw = type === "f32"
    ? shortest(view.getFloat32(0))
    : type === "f64"
    ? view.getFloat64(0)
    : type[0] === "i"
    ? BigInt.asIntN(8 * bytes.length, whole)
    : whole;
  const value = scale === 1 ? raw : rounded(Number(raw) * scale);
  return unit ? `${value} ${unit}` : `${value}`;
}

/** The bytes for a text that was written to the file. Throws rather than send another value than that. */
export function dataOf(register: Register, text: string): Uint8Array {
  const { type = "u16", scale = 1, unit, min = -Infinity, max = Infinity } = register;
  const given = text.trim();
  const quoted = JSON.stringify(given.slice(0, 40));
  if (isBit(register)) {
    if (given !== "0" && given !== "1") throw new NineError("EINVAL", `${quoted}: write 0 or 1`);
    return Uint8Array.of(Number(given));
  }
  const digits = unit && given.endsWith(unit) ? given.slice(0, -unit.length).trimEnd() : given;
  if (digits.length > 64 || !NUMBER.test(digits)) {
    throw new NineError("EINVAL", `${quoted}: write a number${unit ? `, in ${unit}` : ""}`);
  }
  const value = Number(digits);
  if (value < min) throw new NineError("ERANGE", `${digits} is below the map's min of ${min}`);
  if (value > max) throw new NineError("ERANGE", `${digits} is above the map's max of ${max}`);
  const unfit = () => new NineError("ERANGE", `${digits} does not fit a register of type ${type}`);
  const view = new DataView(new ArrayBuffer(8));
  const raw = scale === 1 ? value : rounded(value / scale);
  if (type[0] === "f") {
    if (!Number.isFinite(type === "f32" ? Math.fround(raw) : raw)) throw unfit();
    view[type === "f32" ? "setFloat32" : "setFloat64"](8 - BYTES[type], raw);
  } else {
    const isExact = scale === 1 && /^[+-]?\d+$/.test(digits);
    if (!isExact && Math.abs(raw) >= 1e15) throw unfit();
    if (!Number.isInteger(raw)) throw new NineError("EINVAL", `${digits} is no multiple of ${scale}`);
    const whole = BigInt(isExact ? digits : raw);
    if (BigInt[type[0] === "i" ? "asIntN" : "asUintN"](8 * BYTES[type], whole) !== whole) throw unfit();
    view.setBigUint64(0, whole);
  }
  return inOrder(register, new Uint8Array(view.buffer, 8 - BYTES[type]));
}

/** Turns the line's order of words into the highest first, and back. */
function inOrder({ words }: Register, data: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(data);
  if (words === "little") new Uint16Array(bytes.buffer).reverse();
  return bytes;
}

/** 2301 × 0.1 is 230.1, and not 230.10000000000002. */
function rounded(value: number): number {
  return Number(value.toPrecision(15));
}

/** The number with the fewest digits that is the same f32. */
function shortest(value: number): number {
  for (let digits = 1; digits <= 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}
