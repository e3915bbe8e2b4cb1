import assert from "node:assert/strict";
import { S } from "../../../9p/qid.ts";
import { GROWING_XATTR, packGrowingMark } from "../../../state/store/growing_mark.ts";
import type { Point } from "../head/mod.ts";
import { packEntry } from "./entry.ts";
import { findRemnants } from "./last_complete.ts";

/** The size that a state's mark names. An edit by an earlier release leaves the mark of another version. */
const MARKED_SIZES: Record<string, number> = { growing: 1, edited: 2 };

function entryOf(state: string): Uint8Array | null {
  if (state === "deleted") return null;
  const mark = packGrowingMark({ size: MARKED_SIZES[state], mtime: { sec: 0, nsec: 0 } }, "writer");
  return packEntry({
    mode: S.IFREG | 0o644,
    size: 1,
    content: Uint8Array.of(state === "lost" ? 0 : 1),
    mtime: { sec: 0, nsec: 0 },
    uid: "",
    gid: "",
    rdev: 0,
    target: "",
    link: "",
    xattrs: new Map(state in MARKED_SIZES ? [[GROWING_XATTR, mark]] : []),
    isUnfinished: state === "unfinished",
  });
}

Deno.test("findRemnants", async (t) => {
  /** The file's state in the points 1, 2 and so on. `-` is no change, and `!` marks an untrusted point. */
  const cases: [name: string, states: string, expired: number[], remnants: number[]][] = [
    ["a complete file needs no earlier version", "whole whole", [1], []],
    ["lost contents do not count", "whole whole lost lost", [1, 2, 3], [2]],
    ["nor does an unfinished copy", "whole unfinished lost", [1, 2], [1]],
    ["nor does a file that was still growing", "whole growing", [1], [1]],
    ["the mark of another version says nothing", "whole edited", [1], []],
    ["the last point with the version stays", "whole - lost", [1, 2], [2]],
    ["a kept point with the version is enough", "whole - lost", [2], []],
    ["a deleted file expires", "whole lost deleted", [1, 2], []],
    ["so does an earlier file of the same name", "whole deleted lost", [1, 2], []],
    ["an untrusted point neither replaces nor deletes it", "whole whole! deleted! lost", [1, 2, 3], [1]],
  ];
  for (const [name, states, expired, remnants] of cases) {
    await t.step(name, async () => {
      const words = states.split(" ");
      const points = words.map((word, i) => ({ number: i + 1, isForeign: word.endsWith("!") }) as Point);
      const changes = words.flatMap((word, i) =>
        word === "-" ? [] : [{ path: "/file", point: i + 1, entry: entryOf(word.replace("!", "")) }]
      );
      const found = await findRemnants(
        changes,
        points,
        new Set(expired),
        (content) => Promise.resolve(content[0] === 1),
      );
      assert.deepEqual([...found.points], remnants);
    });
  }
});
