/**
 * A test file has up to three forms. CI and the quick tier run the short one. A run that names the file runs it whole, and
 * in the long form of `./lux9 test --all`, random tests also try more.
 */
const FORM = Deno.env.get("LUX9_TEST_FORM");

/** Whether the slow tests and steps of a file are left out. */
export const IS_SHORT: boolean = FORM === "short";

/**
 * Leaves a test or a step out of the short form: `slow.test(name, run)` for `Deno.test`, and otherwise as in
 * `await slow(t.step)(name, run)`. The rest of the file must still check its main promise, and must not depend on what is left out.
 */
export function slow<Declare>(declare: Declare): Declare {
  return IS_SHORT ? (() => {}) as Declare : declare;
}
slow.test = slow(Deno.test);

/** The cases of a test: `short` in the short form, and otherwise `slow` as well. */
export function withSlow<T>(short: readonly T[], slow: readonly T[]): readonly T[] {
  return IS_SHORT ? short : [...short, ...slow];
}

/**
 * How much of something that only finds more by trying more, as random schedules: `many` in the long form, and otherwise
 * `few`. `LUX9_SCHEDULES` and the like in the environment say any other number.
 */
export function amount(few: number, many: number): number {
  return FORM === "long" ? many : few;
}
