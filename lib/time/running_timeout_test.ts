import assert from "node:assert/strict";
import { once } from "node:events";
import { pause } from "../async/pause.ts";
import { runningTimeout } from "./running_timeout.ts";

Deno.test("runningTimeout outlasts a stall of the process, and then ends", async () => {
  using timeout = runningTimeout(100);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  // Lets the overdue timers fire.
  await pause(1);
  assert(!timeout.signal.aborted);
  await once(timeout.signal, "abort");
});
