import assert from "node:assert/strict";
import { DAY_MS, HOUR_MS } from "./checks/check.ts";
import { crashLoop } from "./checks/crash_loop.ts";
import { diskFilling } from "./checks/disk_filling.ts";
import { storedSamples, withSample } from "./disk_samples.ts";
import { lossPerDay } from "./disk_trend.ts";
import type { Health } from "./health.ts";

const HEALTHY: Health = {
  home: "/home",
  volumes: [],
  crashes: [],
  certificates: [],
  tokens: [],
  hasUnappliedEdits: false,
  rulesChangedMs: 0,
  disk: { mount: "/", bytes: 1e12, freeBytes: 1e11, lossBytesPerDay: 0, watchedMs: DAY_MS },
};

const hourly = (...free: number[]) => free.map((freeBytes, i) => ({ timeMs: i * HOUR_MS, freeBytes }));

Deno.test("lossPerDay sees a steady loss, and no trend in one copy, a short time or a cleaned disk", () => {
  assert.equal(Math.round(lossPerDay(hourly(100, 99, 98, 97, 96, 95, 94))), 24);
  assert.equal(Math.round(lossPerDay(hourly(100, 99, 98, 50, 49, 48, 47))), 24);
  assert.equal(lossPerDay(hourly(100, 100, 100, 50, 50, 50, 50)), 0);
  assert.equal(lossPerDay(hourly(100, 99, 98, 97, 96, 95)), 0);
  assert.equal(lossPerDay(hourly(100, 99, 98, 97, 96, 95, 99)), 0);
});

Deno.test("withSample is bounded, and survives a clock that is set back", () => {
  const many = hourly(...Array(100).fill(1));
  assert.equal(withSample(many, { timeMs: 100 * HOUR_MS, freeBytes: 1 }).length, 72);
  assert.equal(withSample(many, { timeMs: HOUR_MS, freeBytes: 1 }).length, 2);
});

Deno.test("diskFilling gives up history only where that is enough", () => {
  const commandFor = (contentBytes: number, historyBytes: number, isOnOtherDisk = false) => {
    const volume = {
      name: "v",
      at: ["/v"],
      names: 1,
      otherCopies: 1,
      gaps: [],
      conflicts: 0,
      oldestConflicts: [],
    };
    const health = {
      ...HEALTHY,
      disk: { ...HEALTHY.disk, freeBytes: 0 },
      volumes: [{ ...volume, contentBytes, historyBytes, isOnOtherDisk }],
    };
    return diskFilling.find({ health, errors: [], nowMs: 0 })[0].remedy.argv.join(" ");
  };
  assert.equal(commandFor(9e9, 8e9), "lux9 volume retention v --size 4000MB");
  assert.equal(commandFor(9e9, 1e8), "du -ahx --threshold=9765625K --exclude=/home/volumes /");
  assert.match(commandFor(9e11, 8e9, true), /^du /);
  assert.equal(commandFor(9e11, 1e8), "lux9 du /v");
});

Deno.test("crashLoop blames the kernel by the kind of the error, and not by its text", () => {
  const summaryOf = (reason: string, errorKind?: "kernel-lacks-feature") => {
    const crashes = [{ name: "s", inARow: 3, timesMs: [0], reason, errorKind }];
    return crashLoop.find({ health: { ...HEALTHY, crashes }, errors: [], nowMs: 0 })[0].summary;
  };
  assert.equal(summaryOf("Any text", "kernel-lacks-feature"), "The server s cannot start on this kernel");
  assert.equal(summaryOf("This kernel has no Landlock"), "The server s keeps crashing");
});

Deno.test("crashLoop sees a slow loop until the child has recovered", () => {
  const isFound = (minutes: number[], nowMinute: number) => {
    const crashes = [{
      name: "s",
      inARow: 1,
      timesMs: minutes.map((m) => m * 6e4),
      reason: "",
    }];
    return crashLoop.find({ health: { ...HEALTHY, crashes }, errors: [], nowMs: nowMinute * 6e4 }).length > 0;
  };
  assert.ok(isFound([0, 1, 2, 3, 4], 5));
  assert.ok(!isFound([0, 1, 2, 3, 4], 7));
  assert.ok(!isFound([1, 2, 3, 4], 4));
  assert.ok(!isFound([0, 10, 20, 30, 40], 40));
});

Deno.test("storedSamples continues a trend after a restart, but not after a long stop or damage", async () => {
  const file = await Deno.makeTempFile();
  try {
    assert.deepEqual(await storedSamples(file, 0), []);
    await Deno.writeTextFile(file, JSON.stringify(hourly(3, 2, 1)));
    assert.deepEqual(await storedSamples(file, DAY_MS), hourly(3, 2, 1));
    assert.deepEqual(await storedSamples(file, 4 * DAY_MS), []);
  } finally {
    await Deno.remove(file);
  }
});
