import assert from "node:assert/strict";
import { ChangeTimes } from "./change_times.ts";

Deno.test("ChangeTimes moves forward with each version, also across a restart and with a wrong clock", async () => {
  const file = await Deno.makeTempFile();
  try {
    const times = new ChangeTimes(file, () => 50_000);
    const seen = [1, 1, 2, 0, 1].map((version) => times.changedMs("/a", { version, mtimeSec: 10 }));
    assert.deepEqual(seen, [10_000, 10_000, 50_000, 50_000, 50_001]);
    await times.save();
    const restarted = new ChangeTimes(file, () => 0);
    await restarted.load();
    assert.deepEqual([1, 3].map((version) => restarted.changedMs("/a", { version, mtimeSec: 5 })), [
      50_001,
      51_001,
    ]);
    await restarted.save();
  } finally {
    await Deno.remove(file);
  }
});
