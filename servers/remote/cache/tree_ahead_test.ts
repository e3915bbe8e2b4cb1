import assert from "node:assert/strict";
import { LeasedFiles } from "./leased_files.ts";
import type { Leases } from "./leases.ts";
import { REMEMBERED_MAX, TreeAhead } from "./tree_ahead.ts";

Deno.test("TreeAhead remembers only so many folders of a program that never pauses", () => {
  const leases = { files: new LeasedFiles(), client: {}, clock: { nowMs: () => 0, after() {} } };
  for (const foldersOnTop of [100, Infinity]) {
    const ahead = new TreeAhead(leases as unknown as Leases, 0);
    let most = 0;
    for (let i = 0; i < 3 * REMEMBERED_MAX; i++) {
      ahead.walks(["top", `${i % foldersOnTop}`, `${i}`], "name", true);
      most = Math.max(most, ahead.remembered);
    }
    assert(most > REMEMBERED_MAX / 2 && most <= REMEMBERED_MAX + 3, `${most} folders`);
  }
});
