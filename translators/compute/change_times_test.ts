import assert from "node:assert/strict";
import { ChangeTimes } from "./change_times.ts";

Deno.test("ChangeTimes moves forward with each version, also across a restart and with a wrong clock", async () => {
  const file = await Deno.makeTempFile();
  try {
    const times = new ChangeTimes(file, () => 50_000);
    const seen = [1, 1, 2, 0, 1].map((version) => times.changedMs("/a", { version, mtimeSec: 10 }));
    assert.deepEqual(seen, [10_000, 10_000, 50_000, 50_000, 51_000]);
    await times.save();
    const restarted = new ChangeTimes(file, () => 0);
    await restarted.load();
    assert.deepEqual([1, 3].map((version) => restarted.changedMs("/a", { version, mtimeSec: 5 })), [
      51_000,
      52_000,
    ]);
    await restarted.save();
  } finally {
    await Deno.remove(file);
  }
});

Deno.test("ChangeTimes does not use a second again after the node was killed", async () => {
  for (const edits of [1, 5]) {
    const file = await Deno.makeTempFile();
    const killed = new ChangeTimes(file, () => 50_100);
    const restarted = new ChangeTimes(file, () => 50_900);
    try {
      killed.changedMs("/a", { version: 100, mtimeSec: 10 });
      await killed.save();
      for (let version = 1; version <= edits; version++) killed.changedMs("/a", { version });
      await killed.urgentSave;
      await restarted.load();
      assert.equal(restarted.changedMs("/a", { version: 99 }), 50_000 + edits * 1000);
    } finally {
      await Promise.all([killed.save(), restarted.save()]);
      await Deno.remove(file);
    }
  }
});

Deno.test("ChangeTimes gives quick changes a second each, but stays near the clock", () => {
  let nowMs = 50_000;
  const times = new ChangeTimes(undefined, () => nowMs += 100);
  const seen = Array.from(
    { length: 1000 },
    (_, i) => times.changedMs("/a", { version: i + 1, mtimeSec: 50 })!,
  );
  assert.deepEqual(seen.slice(0, 3), [50_000, 51_000, 52_000]);
  assert.ok(seen.at(-1)! <= nowMs + 10_000);
});

Deno.test("ChangeTimes moves forward for an output that its full table has forgotten", () => {
  const times = new ChangeTimes(undefined, () => 50_000);
  for (let i = 0; i <= 100_000; i++) times.changedMs(`/${i}`, { version: 1, mtimeSec: 10 });
  assert.equal(times.changedMs("/0", { version: 2, mtimeSec: 10 }), 50_000);
});

Deno.test("ChangeTimes skips a stored time that is no date", async () => {
  const file = await Deno.makeTempFile();
  try {
    const times = new ChangeTimes(file);
    times.changedMs("/a", { version: 1, mtimeSec: 1e16 });
    await times.save();
    const restarted = new ChangeTimes(file);
    await restarted.load();
    assert.equal(restarted.changedMs("/a", { version: 0 }), undefined);
  } finally {
    await Deno.remove(file);
  }
});
