import assert from "node:assert/strict";
import { Poller } from "../../../faces/fuse/mod.ts";
import { c, OPEN } from "../../../os/libc/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { Input } from "./input.ts";
import { KEPT_BYTES_MAX, Output } from "./output.ts";

const NEVER = new AbortController().signal;
const LEAKS = { sanitizeOps: false, sanitizeResources: false };

function pipe(poller: Poller): [Input, Output] {
  const ends = new Int32Array(2);
  assert.equal(c.pipe2(ends, OPEN.CLOEXEC), 0);
  const input = new Input(poller);
  const output = new Output(poller);
  output.connect(ends[0]);
  input.connect(ends[1]);
  return [input, output];
}

Deno.test(
  "Output: a writer waits for a reader that never reads, unless the job is detached",
  LEAKS,
  async () => {
    const [input, output] = pipe(new Poller({ hasClients: true }));
    const data = new Uint8Array(3 * KEPT_BYTES_MAX).fill(1, -1);
    await input.write(data.subarray(0, KEPT_BYTES_MAX), NEVER);
    await assert.rejects(input.write(data, AbortSignal.timeout(100)), { name: "TimeoutError" });
    assert.equal(output.lostBytes, 0);

    output.dropsOldest = true;
    await input.write(data, NEVER);
    input.close();
    await until("the end is read", () => output.fd < 0);
    const kept = await output.take(Infinity, NEVER, NEVER);
    assert.ok(kept.length <= KEPT_BYTES_MAX && output.lostBytes >= 3 * KEPT_BYTES_MAX);
    assert.equal(kept.at(-1), 1);
    assert.equal((await output.take(1, NEVER, NEVER)).length, 0);
  },
);

Deno.test("Output: more idle streams than Deno has threads block nothing", LEAKS, async () => {
  const poller = new Poller({ hasClients: true });
  const pipes = [];
  for (let i = 0; i < 80; i++) {
    pipes.push(pipe(poller));
    await Deno.stat("/");
  }
  for (const [input, output] of pipes.reverse()) {
    await input.write(Uint8Array.of(7), NEVER);
    assert.deepEqual(await output.take(9, NEVER, NEVER), Uint8Array.of(7));
    input.close();
    output.close();
  }
});
