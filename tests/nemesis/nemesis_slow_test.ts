import { interopTest } from "../interop/interop_test_case.ts";
import { nemesisMissing, runNemesis } from "./nemesis.ts";

interopTest(
  "a round of faults loses nothing, and each claim of success is true",
  await nemesisMissing(),
  async () => {
    const seed = Number(Deno.env.get("LUX9_SEED") || 1);
    console.log(await runNemesis({ seed, minutes: 0, bursts: 2 }));
  },
);
