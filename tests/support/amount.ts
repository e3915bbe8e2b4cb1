/**
 * How much of something that only finds more by trying more, as random schedules: `many` in `./lux9 test --all`, and `few` in
 * the tiers whose time is short. `LUX9_SCHEDULES` and the like in the environment say any other number.
 */
export function amount(few: number, many: number): number {
  return Deno.env.get("LUX9_TEST_MANY") === "1" ? many : few;
}
