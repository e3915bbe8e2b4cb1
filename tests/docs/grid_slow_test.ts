import assert from "node:assert/strict";
import { run } from "../interop/command.ts";
import { ROOT } from "./page.ts";
import { matches } from "./masks.ts";
import { sessionsOf } from "./session.ts";

Deno.test("docs/examples/grid loses no alarm, and prints what its README shows", async () => {
  const [[{ command, expected }]] = sessionsOf(
    await Deno.readTextFile(`${ROOT}/docs/examples/grid/README.md`),
  );
  const { code, stdout, stderr } = await run(`${ROOT}/${command}`, [], { timeoutMs: 280_000 });
  // The alarms' p99 goes into the log of CI.
  console.log(stdout);
  assert.equal(code, 0, stderr);
  assert.equal(stderr, "");
  assert.ok(matches(expected, stdout), stdout);
});
