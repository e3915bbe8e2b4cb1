import assert from "node:assert/strict";
import { command, engineTest, LIMITS, testEngine } from "./testing/fixture.ts";
import { capacityOf } from "./capacity.ts";

const MIB = 1024 ** 2;

Deno.test("capacityOf goes by the scarcer of cores and memory", () => {
  assert.deepEqual(capacityOf(4, 900 * MIB), { runsMax: 1, compilersMax: 1, runBytesMax: 450 * MIB });
  assert.deepEqual(capacityOf(64, 4096 * MIB), { runsMax: 4, compilersMax: 4, runBytesMax: 2048 * MIB });
  assert.deepEqual(capacityOf(8, 32768 * MIB), { runsMax: 7, compilersMax: 4, runBytesMax: 16384 * MIB });
});

engineTest({
  name: "a run gets at most half of a small machine's memory, and its error says so",
  async fn() {
    const { systemMemoryInfo } = Deno;
    Deno.systemMemoryInfo = () => ({ ...systemMemoryInfo(), total: 32 * MIB, swapTotal: 0 });
    await using test = testEngine();
    Deno.systemMemoryInfo = systemMemoryInfo;
    const greedy = command(
      "(loop (br_if 0 (i32.ne (memory.grow (i32.const 1)) (i32.const -1)))) unreachable",
    );
    const { failure, memoryBytes } = await test.engine.run(test.request(greedy, { limits: LIMITS }));
    assert.equal(memoryBytes, 16 * MIB);
    assert.match(failure!.error.message, /half of this machine's memory/);
  },
});
