import assert from "node:assert/strict";
import { withResults } from "./times.ts";

const PASSED = { name: "a_test.ts", passed: 1, skips: [], failures: [], cpuMs: 1240 };

Deno.test("a job's time is recorded, and a run of --all keeps its own", () => {
  assert.deepEqual(withResults({ "a_test.ts": 5 }, [PASSED], false), { "a_test.ts": 1.2 });
  assert.deepEqual(withResults({ "a_test.ts": 5 }, [PASSED], true), {
    "a_test.ts": 5,
    "a_test.ts (--all)": 1.2,
  });
});

Deno.test("a job that did less than its work lowers no time", () => {
  const old = { "a_test.ts": 5 };
  for (const less of [{ failures: ["one"] }, { skips: ["one: needs qemu"] }, { name: "unit tests a … b" }]) {
    assert.deepEqual(withResults(old, [{ ...PASSED, ...less }], false), old);
  }
  assert.deepEqual(withResults({}, [{ ...PASSED, passed: 0, skips: ["one: needs qemu"] }], false), {});
});
