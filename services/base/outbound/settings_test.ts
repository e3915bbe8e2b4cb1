import assert from "node:assert/strict";
import { OUTBOUND } from "./settings.ts";

Deno.test("a refused entry of noProxy comes with the form to write instead", () => {
  const advice = {
    "*.corp.test": /write corp\.test, which covers/,
    "*": /remove outbound\.proxy/,
    "[fd09::10]": /write fd09::10$/,
    "[fd09::10]:8000": /write fd09::10$/,
    "10.9.*": /range such as 10\.0\.0\.0\/8/,
    "a.test,b.test": /an entry of its own/,
    "büro.test": /write xn--bro-hoa\.test$/,
  };
  for (const [entry, expected] of Object.entries(advice)) {
    assert.match(OUTBOUND.safeParse({ noProxy: [entry] }).error!.issues[0].message, expected);
  }
});
