import assert from "node:assert/strict";
import { WINDOW_MS } from "../pending/deletion_guard.ts";
import { BaseIndex } from "./base_index.ts";
import { dismissMassDeletion, noteMassDeletion, recentMassDeletion } from "./mass_deletion.ts";

const WEEK_MS = 7 * 86_400_000;

Deno.test("a large deletion that arrives in parts is reported as one, and a later one by itself", () => {
  using index = new BaseIndex(":memory:");
  noteMassDeletion(index, 300, 1000, 0);
  noteMassDeletion(index, 200, 700, 1000);
  noteMassDeletion(index, 10, 2000, 2000);
  assert.deepEqual(recentMassDeletion(index, 3000), { files: 500, time: new Date(0).toISOString() });
  noteMassDeletion(index, 100, 500, WINDOW_MS);
  assert.deepEqual(recentMassDeletion(index, WINDOW_MS), {
    files: 100,
    time: new Date(WINDOW_MS).toISOString(),
  });
});

Deno.test("a large deletion is reported for a week, or until it is dismissed", () => {
  using index = new BaseIndex(":memory:");
  noteMassDeletion(index, 300, 1000, 0);
  assert.ok(recentMassDeletion(index, WEEK_MS));
  assert.ok(!recentMassDeletion(index, WEEK_MS + 1));
  dismissMassDeletion(index);
  assert.ok(!recentMassDeletion(index, 0));
});

Deno.test("a damaged note does not hide the next large deletion", () => {
  using index = new BaseIndex(":memory:");
  for (const text of ["{", "null", '{"timeMs":0}', '{"timeMs":9e15,"files":1,"total":1}']) {
    index.setMeta("massDeletion", text);
    assert.equal(recentMassDeletion(index, 0), undefined);
    noteMassDeletion(index, 300, 1000, 0);
    assert.equal(recentMassDeletion(index, 0).files, 300);
  }
});
