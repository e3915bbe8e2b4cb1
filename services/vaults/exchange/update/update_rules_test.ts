import assert from "node:assert/strict";
import { continued, hasUnwantedChanges, isCheckpointDue, isTrusted, newHead } from "./update_rules.ts";

const VOLUME = {
  id: "v",
  name: "v",
  incarnation: "me",
  numbers: [["a", 3]],
  lastPurge: 0,
  snapshots: "",
  historyDeletions: 0,
  lacking: 0,
};
const head = (fields = {}) => ({ ...newHead(VOLUME, "paper"), vector: [["a", { number: 3 }]], ...fields });
const NEWS = { vector: [["a", { number: 4 }]] };

Deno.test("in a mesh only its writers' heads are trusted, and outside one those that prove the paper key", () => {
  const members = { writers: ["member"] };
  const typed = { paperKey: "secret", paper: "paper" };
  const rows = [
    // The job, the head that was seen before, the new head, its signer, and the answer.
    [{}, undefined, head(), "stranger", false],
    [typed, undefined, head(NEWS), "stranger", true],
    [typed, undefined, head({ paper: "other" }), "stranger", false],
    [{ paper: "paper" }, undefined, head(), "stranger", false],
    [{}, head(), head(NEWS), "stranger", true],
    [{}, head(), head({ paper: "other", readers: ["stranger"] }), "stranger", false],
    [{}, head({ readers: ["reader"] }), head({ paper: "other" }), "reader", true],
    [{ members }, undefined, head(NEWS), "member", true],
    [{ members }, head({ readers: ["revoked"] }), head(), "revoked", false],
    [{ members, ...typed }, undefined, head(), "revoked", true],
    [{ members, ...typed }, undefined, head(NEWS), "revoked", false],
    [{ members, ...typed }, undefined, head({ vector: [["b", { number: 1 }]] }), "revoked", false],
    [{ members, ...typed }, head(), head(), "revoked", false],
  ];
  for (const [i, [job, seen, next, by, expected]] of rows.entries()) {
    assert.equal(isTrusted({ volume: VOLUME, ...job }, seen, next, by), expected, `row ${i}`);
  }
});

Deno.test("a backed-up folder takes another machine's changes only when it takes the backup over for the first time", () => {
  const rows = [
    [{}, NEWS, true],
    [{}, {}, false],
    [{ isSource: undefined }, NEWS, false],
    [{}, { ...NEWS, source: { incarnation: "me" } }, false],
    [{}, { ...NEWS, source: { incarnation: "other" } }, true],
    [{ takesOver: "before the folder" }, { ...NEWS, lineage: [["own", 1]] }, false],
    [{ takesOver: "with a filled folder" }, { ...NEWS, lineage: [["other", 1]] }, false],
    [{ takesOver: "with a filled folder" }, { ...NEWS, lineage: [["own", 1], ["other", 2]] }, true],
  ];
  for (const [i, [job, fields, expected]] of rows.entries()) {
    assert.equal(
      hasUnwantedChanges({ volume: VOLUME, isSource: true, ...job }, head(fields), ["own"]),
      expected,
      `row ${i}`,
    );
  }
});

Deno.test("a checkpoint is due after many or old additions, a purge or a new snapshot, and not at rest", () => {
  const time = Date.now() / 1000;
  const old = { time: time - 8 * 86_400, rows: [] };
  const rows = [
    [{}, {}, false],
    [{}, { addedBytes: 1000 }, false],
    [{}, { addedBytes: 2e6 }, true],
    [{}, { addedBytes: 2e6, checkpoint: { time, rows: [{ bytes: 10, zstd: { plainBytes: 3e6 } }] } }, false],
    [{}, { checkpoint: old }, false],
    [{}, { checkpoint: old, addedBytes: 1 }, true],
    [{ lastPurge: 1 }, {}, true],
    [{ lastPurge: 1 }, { archive: {} }, false],
    [{ snapshots: "new" }, {}, true],
    [{ historyDeletions: 1 }, { claims: [{ by: "me", time }] }, false],
    [{ historyDeletions: 1 }, { claims: [{ by: "me", time: old.time }] }, true],
  ];
  for (const [i, [volume, fields, expected]] of rows.entries()) {
    const stored = head({ checkpoint: { time, rows: [] }, ...fields });
    assert.equal(isCheckpointDue({ volume: { ...VOLUME, ...volume } }, {}, stored), expected, `row ${i}`);
  }
});

Deno.test("a head that continues two others is behind neither of them", () => {
  const one = { serial: 7, lineage: [["a", 7], ["b", 2]] };
  const other = { serial: 5, lineage: [["a", 1], ["b", 5], ["c", 3]] };
  for (const { serial, lineage } of [continued(one, other), continued(other, one)]) {
    assert.deepEqual([serial, Object.fromEntries(lineage)], [7, { a: 7, b: 5, c: 3 }]);
  }
});
