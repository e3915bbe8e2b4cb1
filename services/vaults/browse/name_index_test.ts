import assert from "node:assert/strict";
import { StatementSync } from "node:sqlite";
import { packEntry } from "../archive/entry.ts";
import { NameIndex } from "./name_index.ts";

Deno.test("the names of a file with hard links are counted once, and again after a change", () => {
  const entry = packEntry({
    mode: 0o100644,
    size: 0,
    content: null,
    mtime: { sec: 1, nsec: 0 },
    uid: "ann",
    gid: "staff",
    rdev: 0,
    target: "",
    link: "l",
    xattrs: new Map(),
  });
  using index = new NameIndex();
  index.add([{ path: "/a", point: 1, entry }, { path: "/b", point: 2, entry }]);

  let queries = 0;
  const { get } = StatementSync.prototype;
  using stack = new DisposableStack();
  stack.defer(() => StatementSync.prototype.get = get);
  StatementSync.prototype.get = function (...args: unknown[]) {
    queries++;
    return Reflect.apply(get, this, args);
  };
  assert.deepEqual([1, 2, 1, 2].map((point) => index.linkCount(point, "l")), [1, 2, 1, 2]);
  assert.equal(queries, 2);
  index.add([{ path: "/c", point: 2, entry }]);
  assert.equal(index.linkCount(2, "l"), 3);
});
