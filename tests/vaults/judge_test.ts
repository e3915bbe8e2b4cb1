import assert from "node:assert/strict";
import { run } from "../interop/command.ts";
import { EDITS } from "../judge/edits.ts";
import { networkMissing } from "../mesh/network.ts";
import { withSlow } from "../support/form.ts";

const missing = Deno.uid() === 0 ? await networkMissing() : "needs root";

/**
 * Between them, the two seeds have all four kinds of folder. Each wait beside a log can take 30 s, and each for a hung vault
 * 45 s, so the other pairs of an event and an activity are left to `./lux9 task suite judge-backups --count 20`.
 */
const RUNS = withSlow(
  [{ seed: 2, events: ["mount-inside"], without: "quiet" }],
  [{ seed: 1, events: ["reinstall", "unplug-vault", "shorten-object"], without: "log" }],
);

for (const { seed, events, without } of RUNS) {
  Deno.test({
    name: `what Lux9 calls backed up can be restored, with seed ${seed}${missing ? ` (${missing})` : ""}`,
    ignore: missing !== undefined,
    async fn() {
      const options = [
        `--seed=${seed}`,
        `--rounds=${events.length}`,
        `--actions=${[...Object.keys(EDITS), ...events].join()}`,
        `--without=${without}`,
      ];
      const args = ["run", "-A", `${import.meta.dirname}/../judge/run.ts`, ...options];
      const { code, stdout, stderr } = await run(Deno.execPath(), args, { timeoutMs: 600_000 });
      assert.equal(code, 0, stdout + stderr);
    },
  });
}
