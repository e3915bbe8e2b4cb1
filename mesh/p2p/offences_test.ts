import assert from "node:assert/strict";
import { Offences, SHOWN_MS } from "./offences.ts";

Deno.test("Offences: a crowd of strangers neither floods the log nor hides a member, and all is forgotten in time", () => {
  const offences = new Offences();
  const flood = { kind: "flood", key: "beta", topic: "news", isMuted: false } as const;
  assert.deepEqual([flood, flood, { ...flood, isMuted: true }].map((each) => offences.note(each, 0)), [
    true,
    false,
    true,
  ]);
  const strangers = Array.from(
    { length: 1000 },
    (_, i) => ({ kind: "no member", key: `${i}`, address: "x" } as const),
  );
  assert.equal(strangers.filter((stranger) => offences.note(stranger, 1000)).length, 8);
  const sentences = offences.sentences((key) => key, 2000);
  assert.equal(sentences.length, 9);
  assert.equal(
    sentences[0],
    "The member beta sent too much gossip on the topic news: all its gossip is dropped for 60 s (2 s ago)",
  );
  assert.deepEqual(offences.sentences((key) => key, 2000 + SHOWN_MS), []);
});
