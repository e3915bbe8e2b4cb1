import assert from "node:assert/strict";
import { run } from "../interop/command.ts";
import { networkMissing } from "../mesh/network.ts";

const missing = Deno.uid() === 0 ? await networkMissing() : "needs root";

// Between them, the two seeds have all four kinds of folder.
for (const seed of [1, 2]) {
  Deno.test({
    name: `what Lux9 calls backed up can be restored, with seed ${seed}${missing ? ` (${missing})` : ""}`,
    ignore: missing !== undefined,
    async fn() {
      const args = ["run", "-A", `${import.meta.dirname}/../judge/run.ts`, "--seed", `${seed}`];
      const { code, stdout, stderr } = await run(Deno.execPath(), args, { timeoutMs: 600_000 });
      assert.equal(code, 0, stdout + stderr);
    },
  });
}
