import { z } from "zod";
import { parseDurationIn, parseSize, type TimeUnit } from "./amounts.ts";

/** A number of bytes that may be written as `200MB`. */
export function size(bytes: z.ZodNumber): z.ZodType<number> {
  return amount(bytes, parseSize, "a size, as 500MB or 2GiB");
}

/** Bytes a second, with or without `/s`. */
export function rate(bytes: z.ZodNumber): z.ZodType<number> {
  return amount(bytes, (text) => parseSize(text.replace(/\/s$/, "")), "a size, as 500kB or 2MiB");
}

/** A count of `unit` that may be written as `90s`. */
export function duration(unit: TimeUnit, count: z.ZodNumber): z.ZodType<number> {
  const rounded = count.format === "safeint" ? Math.ceil : Number;
  const examples = unit === "d" ? "30min, 12h or 26w" : "90s or 12h";
  return amount(count, (text) => rounded(parseDurationIn(unit, text)), `a duration, as ${examples}`);
}

function amount(schema: z.ZodNumber, parse: (text: string) => number, kind: string): z.ZodType<number> {
  return z.preprocess((written, context) => {
    if (typeof written !== "string") return written;
    const number = parse(written);
    if (Number.isNaN(number)) {
      context.addIssue(`must be a number or ${kind}, not ${JSON.stringify(written.slice(0, 60))}`);
    }
    return number;
  }, schema);
}
