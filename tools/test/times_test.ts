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

Deno.test("the times of a faster machine are scaled to the recorded ones", () => {
  const names = Array.from({ length: 10 }, (_, i) => `${i}_test.ts`);
  const old = Object.fromEntries(names.map((name) => [name, 3]));
  const results = names.map((name) => ({ ...PASSED, name, cpuMs: 1000 }));
  assert.deepEqual(withResults(old, [...results, { ...PASSED, cpuMs: 2000 }], false), {
    ...old,
    "a_test.ts": 6,
  });
});
