import assert from "node:assert/strict";
import { WaitingDeletions } from "./waiting_deletions.ts";

Deno.test("a large deletion waits for the user, unless a vault keeps the files of a backup folder", async () => {
  const rows = [
    { side: "tree", isBackup: true, isBackedUp: true, passes: true },
    { side: "tree", isBackup: true, isBackedUp: false, passes: false },
    { side: "tree", isBackup: false, isBackedUp: true, passes: false },
    { side: "folder", isBackup: true, isBackedUp: true, passes: false },
  ];
  for (const row of rows) {
    const deletion = { kind: "deletion", side: row.side, files: 5000, sinceMs: -Infinity, isRoutine: false };
    const backlog = { deletions: (side) => new Map(side === row.side ? [["photos", deletion]] : []) };
    const tree = { coverage: () => ({ isBackedUp: row.isBackedUp }), confirmed: () => 0 };
    const index = { totals: () => ({ files: 6000 }), meta: () => "", setMeta() {} };
    const waiting = new WaitingDeletions(backlog, tree, row.isBackup);
    const due = await waiting.takeDue(index, () => false);
    assert.deepEqual(
      [due.size, waiting.held[row.side]],
      row.passes ? [1, 0] : [0, 5000],
      JSON.stringify(row),
    );
  }
});
