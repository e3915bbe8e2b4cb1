/** Numbers and dates in en-US. */
import { type Locales, type Options, polyfill, requireKnown } from "./known.ts";

const ENGLISH = /^en(-US)?$/i;
const NUMBER_OPTION = /^(m(in|ax)imumFractionDigits: (1?\d|20)|useGrouping: (true|false)|style: decimal)$/;

export function numberText(value: number | bigint, locales?: Locales, options: Options = {}): string {
  if (polyfill()?.NumberFormat) return new Intl.NumberFormat(locales, options).format(value);
  requireKnown("Intl.NumberFormat", "toLocaleString", locales, ENGLISH, options, NUMBER_OPTION);
  const least = Number(options.minimumFractionDigits ?? 0);
  const most = Number(options.maximumFractionDigits ?? Math.max(least, 3));
  if (most < least) throw new RangeError("maximumFractionDigits is less than minimumFractionDigits");
  if (typeof value === "number" && !Number.isFinite(value)) return `${value}`.replace("Infinity", "∞");
  // ICU rounds the shortest decimal form: 1.005 becomes 1.01, where toFixed gives 1.00.
  const [, whole, fraction = "", exponent = "0"] = /(\d+)(?:\.(\d+))?(?:e(.+))?/.exec(`${value}`)!;
  const shift = BigInt(Number(exponent) - fraction.length + most + 1);
  const tenths = shift < 0
    ? BigInt(whole + fraction) / 10n ** -shift
    : BigInt(whole + fraction) * 10n ** shift;
  const digits = `${(tenths + 5n) / 10n}`.padStart(most + 1, "0");
  const point = digits.length - most;
  const before = digits.slice(0, point).replace(/\B(?=(\d{3})+$)/g, options.useGrouping === false ? "" : ",");
  const after = digits.slice(point).replace(/0+$/, "").padEnd(least, "0");
  return `${value < 0 || Object.is(value, -0) ? "-" : ""}${before}${after && `.${after}`}`;
}

/** A polyfill of Intl.DateTimeFormat replaces these methods itself. */
export function dateText(
  date: Date,
  method: `toLocale${"" | "Date" | "Time"}String`,
  locales?: Locales,
  options?: Options,
): string {
  if (Number.isNaN(date.getTime())) return "Invalid Date";
  requireKnown("Intl.DateTimeFormat", method, locales, ENGLISH, options, /^timeZone: UTC$/);
  const [year, hour] = [date.getUTCFullYear(), date.getUTCHours()];
  const day = `${date.getUTCMonth() + 1}/${date.getUTCDate()}/${year > 0 ? year : 1 - year}`;
  const time = `${hour % 12 || 12}${date.toISOString().slice(-11, -5)} ${hour < 12 ? "AM" : "PM"}`;
  return { toLocaleString: `${day}, ${time}`, toLocaleDateString: day, toLocaleTimeString: time }[method];
}
