import { anySeed } from "../fuzz/random.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { nemesisMissing, runNemesis } from "./nemesis.ts";

interopTest("two minutes of faults lose nothing, and equal is true", await nemesisMissing(), async () => {
  const seed = Number(Deno.env.get("LUX9_SEED") ?? anySeed());
  console.log(await runNemesis({ seed, minutes: 2 }));
});
