/** The JSON forms of counters, dates, bytes and the other values that only applications create. */
import { NineError } from "lux9";
import { type Json, pointerOf } from "../json/mod.ts";
import type { StoredValue } from "./stored_value.ts";
import { Scalar } from "./typed_value.ts";

export const TYPE_NAMES: Readonly<Record<string, string>> = {
  counter: "a counter",
  timestamp: "a date",
  bytes: "bytes",
  text: "rich text",
};

/** By type: the values that were probably meant to have it, and the form that it allows. */
const NEAR_MISSES: Readonly<Record<string, { readonly pattern: RegExp; readonly allowed: string }>> = {
  counter: { pattern: /^[+-]?\d[\d.,]*(e[+-]?\d+)?$/i, allowed: "a whole number without quotes" },
  timestamp: {
    pattern: /^(\d{1,4}[-/.]\d\d?[-/.]\d{1,4}(?!\d| +\p{L})|-?[\d.]+$)/u,
    allowed: 'a day of the calendar, or a time with its time zone, such as "2027-01-31T14:00:00Z"',
  },
  bytes: { pattern: /^[\w+/=\r\n-]+$/, allowed: 'base64, such as "AQIDBA=="' },
};

const TIME =
  /^((?:\d{4}|[+-]\d{6})-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d)(?:(?<!Z):?(\d\d))?)?$/i;

/** A new number or string in the type of the value that it replaces. Undefined if it does not fit that type. */
export function inTypeOf({ type }: StoredValue, json: Json): Scalar | undefined {
  if (typeof json === "number") {
    const fits = type === "f64" ||
      Number.isSafeInteger(json) && (type === "counter" || type === "uint" && json >= 0);
    return fits ? new Scalar(type, json) : undefined;
  }
  if (typeof json !== "string") return undefined;
  if (type === "str") return new Scalar(type, json);
  if (type === "timestamp" || type === "bytes") {
    const value = type === "bytes" ? bytesIn(json) : timeIn(json);
    return value === undefined ? undefined : new Scalar(type, value);
  }
  // JSON shows integers beyond 2^53 as strings.
  if ((type === "int" || type === "uint") && /^-?[1-9]\d{15,19}$/.test(json)) {
    const big = BigInt(json);
    const fits = big === (type === "int" ? BigInt.asIntN(64, big) : BigInt.asUintN(64, big));
    return fits && !Number.isSafeInteger(Number(big)) ? new Scalar(type, big) : undefined;
  }
}

/** For a value that does not fit the type of `old`. Throws if it was probably meant to, since the type would be gone for good. */
export function checkNoNearMiss(old: StoredValue, json: string | number): void {
  const nearMiss = NEAR_MISSES[old.type];
  if (!nearMiss?.pattern.test(`${json}`.trim())) return;
  const shown = typeof json === "string" ? JSON.stringify(json.slice(0, 40).toWellFormed()) : json;
  throw new NineError(
    "EINVAL",
    `${pointerOf(old.path)} is ${TYPE_NAMES[old.type]}, and cannot be ${shown}. Write ${nearMiss.allowed}. ` +
      "To change its type, delete it in one save, and add the new value in the next",
  );
}

/** In milliseconds. A time without a zone is undefined, since the writer's zone may differ from the node's. */
function timeIn(text: string): number | undefined {
  const [, day, time = "00:00", zone = "Z", minutes = "00"] = TIME.exec(text) ?? [];
  // Date takes February 30 for a day in March.
  if (!day || !new Date(`${day}T00:00Z`).toJSON()?.startsWith(day)) return undefined;
  const ms = Date.parse(`${day}T${time}${/z/i.test(zone) ? "Z" : `${zone}:${minutes}`}`);
  return isNaN(ms) ? undefined : ms;
}

/** Also takes base64 that has line breaks, or no padding. */
function bytesIn(text: string): Uint8Array | undefined {
  const digits = text.replace(/\r?\n/g, "");
  if (!/^[A-Za-z\d+/]*={0,2}$/.test(digits)) return undefined;
  const padded = digits.padEnd(Math.ceil(digits.length / 4) * 4, "=");
  try {
    return Uint8Array.fromBase64(padded, { lastChunkHandling: padded === digits ? "loose" : "strict" });
  } catch {
    return undefined;
  }
}
