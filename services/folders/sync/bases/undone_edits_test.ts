import assert from "node:assert/strict";
import { BaseIndex } from "./base_index.ts";
import { dismissUndoneEdits, noteUndoneEdit, replacedAfter, undoneEdits } from "./undone_edits.ts";

const WEEK_MS = 7 * 86_400_000;

Deno.test("the first version that an editor may still show is remembered, however many arrive after it", () => {
  let replaced;
  for (let size = 1; size <= 7; size++) {
    replaced = replacedAfter({ kind: "file", size, hashes: `${size}`, tree: { id: "f" }, replaced });
  }
  assert.deepEqual(replaced.map(({ size }) => size), [1, 5, 6, 7]);
  assert.equal(replacedAfter({ kind: "symlink" }), undefined);
  assert.equal(replacedAfter(undefined), undefined);
});

Deno.test("each overwritten version is reported once, the newest first, for a week or until it is dismissed", () => {
  using index = new BaseIndex(":memory:");
  const shown = (nowMs) => undoneEdits(index, nowMs)?.map(({ path, version }) => path + version);
  [["a", 1], ["a", 2], ["b", 1], ["a", 1]].forEach(([path, version], ms) =>
    noteUndoneEdit(index, path, version, ms)
  );
  assert.deepEqual(shown(3), ["a1", "b1", "a2"]);
  assert.deepEqual(shown(WEEK_MS + 2), ["a1", "b1"]);
  assert.equal(shown(WEEK_MS + 4), undefined);
  for (let version = 1; version <= 30; version++) noteUndoneEdit(index, "c", version, 5);
  assert.deepEqual([shown(5).length, shown(5)[0]], [20, "c30"]);
  dismissUndoneEdits(index);
  assert.equal(shown(5), undefined);
});
