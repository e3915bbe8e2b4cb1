import { z } from "zod";
import { parseDuration, parseSize } from "../../lib/amounts.ts";

/** The milliseconds that `10s`, `500ms` or `2min` stand for. Undefined for any other text. */
export function millisecondsOf(amount: string): number | undefined {
  const ms = parseDuration(amount);
  return Number.isNaN(ms) ? undefined : ms;
}

export function sizeSchema(max: number): z.ZodType<string | number> {
  return z.union([z.string().max(32), z.number().int()]).refine(
    (amount) => within(parseSize(String(amount)), max),
    {
      error: `must be a number of bytes, as 64MiB, from 1 to ${max / 1024 ** 2}MiB`,
    },
  );
}

export function timeSchema(max: number): z.ZodType<string> {
  return z.string().max(32).refine((amount) => within(parseDuration(amount), max), {
    error: `must be a time, as 10s or 500ms, up to ${max / 60_000}min`,
  });
}

function within(amount: number, max: number): boolean {
  return amount >= 1 && amount <= max;
}
