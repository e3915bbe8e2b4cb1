import assert from "node:assert/strict";
import { type Change, Groups } from "./groups.ts";

/** Each line is `SECOND KIND PATH NODE`, oldest first. Only the path `/d` is a folder. */
function grouped(...lines: string[]): string[] {
  const groups = new Groups();
  for (const line of lines.toReversed()) {
    const [sec, kind, path, node] = line.split(" ");
    const type = path === "/d" ? "directory" : "file";
    groups.openAt(Number(sec));
    groups.add({
      kind: kind as Change["kind"],
      sec: Number(sec),
      path,
      node,
      type,
      inside: path,
      source: "",
      size: 1,
      from: 0,
    });
  }
  return groups.all.map(({ changes }) => [...changes.keys()].sort().join());
}

Deno.test("a slow removal of a folder is one action, and an earlier removal is another", () => {
  assert.deepEqual(
    grouped("0 removed /d/old", "500 removed /d/a", "510 removed /x", "540 removed /d/b", "580 removed /d"),
    ["/d,/d/a,/d/b", "/x", "/d/old"],
  );
});

Deno.test("uploads are grouped by pause and by machine", () => {
  assert.deepEqual(grouped("0 added /a one", "200 added /b one", "210 added /c two", "230 added /e one"), [
    "/b,/e",
    "/c",
    "/a",
  ]);
});

Deno.test("the changes of one file keep their order", () => {
  assert.deepEqual(grouped("0 added /a", "10 removed /a", "20 added /b"), ["/b", "/a", "/a"]);
});
