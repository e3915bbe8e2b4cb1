import { DEGREE } from "../../overlay/mod.ts";

/** The most neighbours in each overlay. Tests set LUX9_TEST_DEGREE to 2 or 4 on all nodes, so that a few nodes form a ring. */
export function degree(): number {
  const text = Deno.env.get("LUX9_TEST_DEGREE");
  return text === "2" || text === "4" ? Number(text) : DEGREE;
}
