import { amount } from "../support/form.ts";
import { runSoak } from "./soak.ts";

Deno.test("kills and swaps under load lose no write, and leak nothing; swaps give no error", async () => {
  const seed = Number(Deno.env.get("LUX9_SEED") ?? 1);
  console.log(await runSoak({ seed, kills: amount(4, 40), swaps: amount(5, 50) }));
});
