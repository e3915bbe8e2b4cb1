import assert from "node:assert/strict";
import { recorded } from "../bases/recorded.ts";
import { attributesFor, hasNewAttributes } from "./attributes.ts";

const tagged = (tag) => [["user.tag", new TextEncoder().encode(tag)]];
const seen = ({ mode = 0o644, mtime = "1.0", tag = "old" } = {}) => ({
  entry: { kind: "file", id: "1", stamp: "stamp", size: 1, mode, mtime },
  xattrs: tagged(tag),
});
const recordOf = ({ entry, xattrs }) => recorded(entry, xattrs);
const BASE = { kind: "file", size: 1, hashes: "", folder: recordOf(seen()), tree: recordOf(seen()) };

Deno.test("an edit brings the attributes that its side changed, and keeps those that the other side changed", () => {
  const rows = [
    // The edited side, the other side, the result, and whether the other side still has a change to send.
    [{}, {}, {}, false],
    [{ tag: "new" }, {}, { tag: "new" }, false],
    [{ mode: 0o755 }, {}, { mode: 0o755 }, false],
    [{}, { tag: "theirs" }, { tag: "theirs" }, true],
    [{}, { mode: 0o600 }, { mode: 0o600 }, true],
    [{ mode: 0o755 }, { tag: "theirs" }, { mode: 0o755, tag: "theirs" }, true],
    [{ tag: "new" }, { tag: "theirs" }, { tag: "new" }, false],
  ];
  for (const from of ["tree", "folder"]) {
    for (const [edited, other, expected, isPending] of rows) {
      const what = JSON.stringify([from, edited, other]);
      const { attributes, record } = attributesFor(
        seen({ ...edited, mtime: "2.0" }),
        from,
        seen(other),
        BASE,
      );
      const result = seen({ ...expected, mtime: "2.0" });
      assert.deepEqual(attributes, { mode: result.entry.mode, mtime: "2.0", xattrs: result.xattrs }, what);
      const base = record(recordOf(result));
      assert.equal(hasNewAttributes(base, result), isPending, what);
      assert.equal(base.stamp === "", isPending, what);
    }
  }
});

Deno.test("an incoming edit does not reopen a file that was closed in the folder meanwhile", () => {
  const { attributes, record } = attributesFor(seen({ mode: 0o744 }), "tree", seen({ mode: 0o600 }), BASE);
  assert.equal(attributes.mode, 0o700);
  const result = seen({ mode: 0o700 });
  assert.ok(hasNewAttributes(record(recordOf(result)), result), "The narrower mode is still to be sent");
});

Deno.test("a new file gets all attributes of its source, with the mode that is safe without its ACL", () => {
  const source = { ...seen({ mode: 0o660, tag: "new" }), modeWithoutAcl: 0o600 };
  const { attributes } = attributesFor(source, "folder", undefined, undefined);
  assert.deepEqual(attributes, { mode: 0o600, mtime: "1.0", xattrs: tagged("new") });
});

Deno.test("a change of the mode, the time or an extended attribute is noticed", () => {
  assert.ok(!hasNewAttributes(BASE.folder, seen()));
  for (const change of [{ mode: 0o600 }, { mtime: "1.1" }, { tag: "new" }]) {
    assert.ok(hasNewAttributes(BASE.folder, seen(change)), JSON.stringify(change));
  }
});
