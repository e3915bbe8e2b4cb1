import assert from "node:assert/strict";
import { stampAfterRename } from "./follow_rename.ts";

Deno.test("only Lux9's own rename of an unchanged file spares it from being read", () => {
  const base = "id 9 420 1.0 5.1";
  const later = "id 9 420 1.0 7.1";
  const rows: [what: string, beforeMove: string | undefined, now: string, isRead: boolean][] = [
    ["the user's rename", undefined, later, true],
    ["the user's rename, without change times", undefined, base, true],
    ["Lux9's rename", base, later, false],
    ["Lux9's rename of an edited file", "id 9 420 1.0 6.1", later, true],
    ["a write during Lux9's rename", base, "id 9 420 7.1 7.1", true],
  ];
  for (const [what, beforeMove, now, isRead] of rows) {
    assert.equal(stampAfterRename(base, beforeMove, now) !== now, isRead, what);
  }
});
