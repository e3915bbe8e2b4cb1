/**
 * A test file has up to three forms. CI and the quick tier run the short one. A run that names the file runs it whole, and
 * in the long form of `./lux9 test --all`, random tests also try more.
 */
const FORM = Deno.env.get("LUX9_TEST_FORM");

/** Whether the slow tests and steps of a file are left out. */
export const IS_SHORT: boolean = FORM === "short";

/** `Deno.test` for a test that the short form leaves out. The file's other tests must still check its main promise. */
export const slowTest = (IS_SHORT ? () => {} : Deno.test) as typeof Deno.test;

/** Runs a step that the short form leaves out, so no other step may depend on it. */
export async function slowStep(
  t: Deno.TestContext,
  name: string,
  run: (t: Deno.TestContext) => void | Promise<void>,
): Promise<void> {
  if (!IS_SHORT) await t.step(name, run);
}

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
