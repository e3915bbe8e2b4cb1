import assert from "node:assert/strict";
import { type BusyFacts, type BusyStep, busyStep, pauseAfter } from "./busy_rules.ts";

const LOG: BusyFacts = { size: 150e6, unchangedMs: 0, spoiltCopies: 0, wasTried: false, dueInMs: 20_000 };

Deno.test("busyStep", async (t) => {
  const ordinary: BusyStep = { kind: "ordinary" };
  const copy: BusyStep = { kind: "copy" };
  const cases: [string, Partial<BusyFacts>, BusyStep][] = [
    ["a file that has spoilt no copy is not delayed", {}, ordinary],
    [
      "after a spoilt copy, it has to rest",
      { spoiltCopies: 1, unchangedMs: 500 },
      { kind: "wait", ms: 1500 },
    ],
    ["a file that has rested is copied as usual", { spoiltCopies: 1, unchangedMs: 2000 }, ordinary],
    ["each spoilt copy doubles the rest", { spoiltCopies: 3, unchangedMs: 2000 }, { kind: "wait", ms: 6000 }],
    [
      "the rest does not delay a copy that is due",
      { spoiltCopies: 9, dueInMs: 100 },
      { kind: "wait", ms: 100 },
    ],
    ["a file that never rests is copied when it is due", { dueInMs: 0 }, copy],
    ["no ordinary copy begins during a pause", { wasTried: true }, { kind: "wait", ms: 2000 }],
    ["a quiet file does not wait for the end of a pause", { wasTried: true, unchangedMs: 2000 }, ordinary],
    ["a small file is simply read again", { size: 1000, spoiltCopies: 2, dueInMs: 0 }, ordinary],
    ["a small file can be busy too", { size: 1000, spoiltCopies: 3, dueInMs: 0 }, copy],
  ];
  for (const [name, facts, expected] of cases) {
    await t.step(name, () => assert.deepEqual(busyStep({ ...LOG, ...facts }), expected));
  }
});

Deno.test("pauseAfter grows with the time, the written bytes and the failures, up to a limit", () => {
  const cases: [tookMs: number, writtenBytes: number, failures: number, pauseSec: number][] = [
    [1000, 1 << 20, 0, 30],
    [60_000, 0, 0, 600],
    [1000, 256e6, 0, 1000],
    [1000, 1e12, 0, 86_400],
    [10, 0, 1, 30],
    [10, 0, 3, 120],
    [10, 0, 2000, 3600],
  ];
  for (const [tookMs, writtenBytes, failures, pauseSec] of cases) {
    assert.equal(pauseAfter({ tookMs, writtenBytes, failures }), pauseSec * 1000);
  }
});
