import assert from "node:assert/strict";
import { type Change, Groups } from "./groups.ts";
import { rowsOf } from "./rows.ts";

/** Each line is `KIND PATH`, oldest first, in a record of its own. A row that overlaps ends in `!`. */
function listed(...lines: string[]): string[] {
  const groups = new Groups();
  for (const [from, line] of [...lines.entries()].reverse()) {
    const [kind, path, size = 1] = line.split(" ");
    groups.add({ kind, path, from, sec: 0, type: "file", size: Number(size) } as Change);
  }
  return rowsOf(groups.all, ({ path }) => path !== "/hidden").map(({ changes, overlaps }) =>
    [...changes.keys()].sort().join() + (overlaps ? "!" : "")
  );
}

Deno.test("rowsOf: the state before a row has all rows below it", () => {
  assert.deepEqual(listed("changed /a", "added /b", "changed /c"), ["/c", "/b", "/a"]);
  assert.deepEqual(listed("changed /a", "added /b", "changed /a"), ["/a", "/b", "/a"]);
  assert.deepEqual(listed("added /x", "changed /a", "added /b", "changed /c"), ["/c", "/b", "/a", "/x"]);
});

Deno.test("rowsOf: a log that is written meanwhile splits neither an upload nor a removal", () => {
  for (const kind of ["added", "removed"]) {
    const lines = ["a", "b", "c"].flatMap((name) => ["changed /log", `${kind} /${name}`]);
    assert.deepEqual(listed(...lines), ["/log!", "/a,/b,/c", "/log"]);
  }
});

Deno.test("rowsOf: a new file lasts until its first write, and a hidden change splits nothing", () => {
  assert.deepEqual(listed("added /new 0", "moved /x", "changed /new"), ["/x!", "/new"]);
  assert.deepEqual(listed("changed /a", "added /hidden", "changed /b"), ["/hidden!", "/a,/b"]);
});
