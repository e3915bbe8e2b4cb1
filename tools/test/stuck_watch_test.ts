import assert from "node:assert/strict";
import { StuckWatch } from "./stuck_watch.ts";

/** Why a job is ended, looked at every 10 s for an hour; `cpuMs` and `output` as they are after so many seconds. */
function endedFor(cpuMs: (sec: number) => number, output: (sec: number) => string): string | undefined {
  const watch = new StuckWatch();
  for (let sec = 10; sec <= 3600; sec += 10) {
    const stuck = watch.look({ ms: sec * 1000, cpuMs: cpuMs(sec), output: output(sec) });
    if (stuck !== undefined) return stuck;
  }
}

Deno.test("StuckWatch: a job goes on while it gets a twentieth of a core, or its tests end", () => {
  assert.equal(endedFor((sec) => sec * 50, () => ""), undefined);
  assert.equal(endedFor(() => 0, (sec) => "waits ... ok (3m)\n".repeat(sec / 180)), undefined);
});

Deno.test("StuckWatch: a job that waits for ever is ended, also while it prints", () => {
  for (const line of ["", "trying again\n"]) {
    assert.equal(
      endedFor((sec) => Math.min(sec, 60) * 1000, (sec) => line.repeat(sec)),
      "did nothing for 240 s",
    );
  }
});
