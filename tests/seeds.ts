import { amount } from "./amount.ts";

/**
 * The seeds of a random test: `few` or `many` of them (amount.ts), but no more once it has used its time, so that a slow machine or
 * a simulation that has grown does not make the suite longer. `LUX9_SEED` is the first, and `LUX9_SCHEDULES` a number of them
 * that no time bounds.
 */
export function* seeds(
  few: number,
  many: number,
  budgetMs: number = amount(3000, 60_000),
): Generator<number> {
  const first = Number(Deno.env.get("LUX9_SEED") || 1);
  const asked = Deno.env.get("LUX9_SCHEDULES");
  const count = Number(asked || amount(few, many));
  const until = asked ? Infinity : performance.now() + budgetMs;
  for (let seed = first; seed < first + count; seed++) {
    yield seed;
    if (performance.now() >= until) return;
  }
}
