import assert from "node:assert/strict";
import type { FolderEntry } from "../../folders/settings.ts";
import { sourceFolders } from "./source_folders.ts";

Deno.test("sourceFolders reports a folder as lost until it, or its successor, sends again", () => {
  const notes = { folder: "/notes", path: "/data/notes" };
  const backup = { ...notes, backup: {} };
  const stick = { ...notes, folder: "/stick" };
  const receiving = { direction: "receive-only" } as const;
  /** Each case has the successive contents of lux9.yaml, and the folders that are lost in the end. */
  const cases: [FolderEntry[][], string[]][] = [
    [[[]], []],
    [[[notes], []], ["/notes"]],
    [[[notes], [], []], ["/notes"]],
    [[[notes], [], [notes]], []],
    [[[notes], [{ ...notes, paused: true }]], []],
    [[[notes], [], [stick]], []],
    [[[notes, stick], [stick]], ["/notes"]],
    [[[notes], [{ folder: "/other", path: "/data/other" }]], ["/notes"]],
    [[[{ ...notes, ...receiving }], []], []],
    [[[notes], [{ ...notes, ...receiving }]], []],
    [[[backup], [{ ...backup, ...receiving }]], ["/notes"]],
  ];
  for (const [steps, expected] of cases) {
    const lost = steps.reduce(sourceFolders, []).filter(({ isLost }) => isLost);
    assert.deepEqual(lost.map(({ folder }) => folder), expected, JSON.stringify(steps));
  }
});
