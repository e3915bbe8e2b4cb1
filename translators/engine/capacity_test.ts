import assert from "node:assert/strict";
import { command, engineTest, LIMITS, testEngine } from "./testing/fixture.ts";
import { capacityOf } from "./capacity.ts";

const MIB = 1024 ** 2;

Deno.test("capacityOf goes by the scarcer of cores and memory", () => {
  const figures = (cores: number, mib: number) => Object.values(capacityOf(cores, mib * MIB));
  // Runs, fed runs, compilers, and the memory of a run.
  assert.deepEqual(figures(4, 900), [1, 0, 1, 450 * MIB]);
  assert.deepEqual(figures(64, 4096), [4, 0, 4, 2048 * MIB]);
  assert.deepEqual(figures(8, 32768), [7, 4, 4, 16384 * MIB]);
  assert.deepEqual(figures(2, 4096), [2, 2, 1, 2048 * MIB]);
  assert.deepEqual(figures(1, 4096), [1, 3, 1, 2048 * MIB]);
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
