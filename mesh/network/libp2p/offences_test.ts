import assert from "node:assert/strict";
import { Offences, REPEAT_MS } from "./offences.ts";

Deno.test("Offences: neither repetitions nor a crowd of strangers flood the log, or hide a member", () => {
  const offences = new Offences();
  const stranger = (_: unknown, i: number) =>
    offences.note({ kind: "no member", key: `${i}`, address: "x" }, 0);
  assert.equal(Array.from({ length: 1000 }, stranger).filter(Boolean).length, 8);
  const flood = { kind: "flood", key: "beta", topic: "news", isMuted: false } as const;
  const sentence = "It sent too much gossip on the topic news: the excess was dropped";
  assert.deepEqual([0, 1, REPEAT_MS, REPEAT_MS + 1].map((ms) => offences.note(flood, ms)), [
    sentence,
    undefined,
    undefined,
    sentence,
  ]);
  assert.match(
    offences.note({ ...flood, isMuted: true }, REPEAT_MS + 2)!,
    /all its gossip is dropped for 60 s/,
  );
});
