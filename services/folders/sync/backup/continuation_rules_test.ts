import assert from "node:assert/strict";
import { type Doubt, doubtAbout } from "./continuation_rules.ts";

type Row = [name: string, backedUp: number, lacking: number, older: number, hasNewer: boolean, doubt?: Doubt];

const ROWS: Row[] = [
  ["an unchanged folder", 100, 0, 0, false],
  ["newer edits and a few deletions", 17, 4, 0, true],
  ["newer edits, and one file that was set back", 17, 0, 1, true],
  ["half of a small folder", 2, 1, 0, true],
  ["nine files of a hundred", 100, 9, 0, true],
  ["a twentieth of a large folder", 1000, 50, 0, true],
  ["more than a twentieth", 1000, 51, 0, true, "large loss"],
  ["ten files of a hundred", 100, 10, 0, true, "large loss"],
  ["older versions count as lost", 100, 5, 5, true, "large loss"],
  ["a fresh directory that shares one name", 10, 9, 0, true, "large loss"],
  ["the only file", 1, 1, 0, true, "large loss"],
  ["nothing newer, and a file is missing", 1000, 1, 0, false, "older copy"],
  ["nothing newer, and a file is older", 1000, 0, 1, false, "older copy"],
];

Deno.test("only a folder that looks like the backup's continuation is recorded without a question", () => {
  for (const [name, backedUp, lacking, older, hasNewerFile, doubt] of ROWS) {
    assert.equal(doubtAbout({ backedUp, lacking, older, hasNewerFile }), doubt, name);
  }
});
