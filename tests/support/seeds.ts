import { amount } from "./form.ts";

/**
 * The seeds of a random test: `few` or `many` of them (form.ts). The few are a fixed set. The many end early once they have used
 * `budgetMs`. `LUX9_SEED` is the first, and `LUX9_SCHEDULES` a number of them that no time bounds.
 */
export function* seeds(
  few: number,
  many: number,
  budgetMs = 60_000,
): Generator<number> {
  const first = Number(Deno.env.get("LUX9_SEED") || 1);
  const asked = Deno.env.get("LUX9_SCHEDULES");
  const count = Number(asked || amount(few, many));
  const until = asked ? Infinity : performance.now() + amount(Infinity, budgetMs);
  for (let seed = first; seed < first + count; seed++) {
    yield seed;
    if (performance.now() >= until) return;
  }
}
