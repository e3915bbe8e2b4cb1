import { ok as assert } from "node:assert/strict";
import { Copy } from "../testing/fixture.ts";

Deno.test("a record keeps its size limit when each put is in a different document", () => {
  const copy = Copy.first();
  const time = copy.now();
  const attributes = { mode: 0o644, uid: "a", gid: "a", atime: time, mtime: time, ctime: time, target: "" };
  // The parents do not exist, so nothing is shown and this is fast.
  for (let i = 0; i < 10_500; i++) {
    const at = { node: copy.newNode(), parent: copy.newNode(), name: "f" };
    copy.writer.create(at, { ...attributes, kind: "file", rdev: 0 });
  }
  const sizes = copy.writer.commit().records.map((changes) =>
    Array.from(changes, ([doc, puts]) => doc.length + puts.length).reduce((sum, size) => sum + size, 0)
  );
  assert(Math.max(...sizes) < 520 * 1024, `${sizes}`);
});
