import assert from "node:assert/strict";
import { recorded } from "../bases/recorded.ts";
import { attributesFor, hasNewAttributes, syncAttributes } from "./attributes.ts";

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

/** Syncs the attributes of a file with equal contents. Returns the fields that each side is given, and the new base. */
async function sync(local, remote, { direction = "both", isEdited = false, isRefused = false } = {}) {
  const done = { folder: {}, tree: {}, notes: [] };
  const disk = {
    stat: () => ({ ...local.entry, ...isEdited && { stamp: "edited" } }),
    open: () => undefined,
    modeToSend: ({ mode }) => mode,
    setAttributes: (_path, _entry, wanted) => !isRefused && Object.assign(done.folder, wanted),
  };
  const index = { set: (_path, base) => done.base = base };
  const backlog = { note: (_path, kind) => done.notes.push(kind) };
  const pass = {
    options: { disk, index, direction, backlog, mark() {} },
    touched: new Set(),
    mayReceive: () => direction !== "send-only",
    maySend: () => direction !== "receive-only",
    send: ({ attributes }) => Object.assign(done.tree, attributes),
  };
  await syncAttributes(pass, { path: "f", base: BASE }, local, remote);
  return done;
}

Deno.test("each changed attribute goes to the other side, and where both changed it the tree wins but reopens nothing", async () => {
  const rows = [
    // The folder's change, the tree's change, and what the folder and the tree are given.
    [{}, {}, {}, {}],
    [{ mode: 0o600 }, {}, {}, { mode: 0o600 }],
    [{}, { mtime: "2.0" }, { mtime: "2.0" }, {}],
    [{ tag: "new" }, { mode: 0o755 }, { mode: 0o755 }, { xattrs: tagged("new") }],
    [{ tag: "ours" }, { tag: "theirs" }, { xattrs: tagged("theirs") }, {}],
    [{ mode: 0o600 }, { mode: 0o744 }, { mode: 0o700 }, {}],
  ];
  for (const [local, remote, ...expected] of rows) {
    const { folder, tree } = await sync(seen(local), seen(remote));
    assert.deepEqual([folder, tree], expected, JSON.stringify([local, remote]));
  }
});

Deno.test("a change of attributes that cannot be copied now stays pending", async () => {
  const closed = seen({ mode: 0o600 });
  const unsent = await sync(closed, seen(), { direction: "receive-only" });
  assert.deepEqual([unsent.tree, hasNewAttributes(unsent.base.folder, closed)], [{}, true]);
  for (const options of [{ direction: "send-only" }, { isRefused: true }]) {
    const { folder, base, notes } = await sync(seen(), closed, options);
    assert.deepEqual([folder, hasNewAttributes(base.tree, closed)], [{}, true]);
    assert.deepEqual(notes, options.isRefused ? ["skipped"] : []);
  }
});

Deno.test("a file that was edited since it was read keeps its time", async () => {
  const { folder, base } = await sync(seen(), seen({ mtime: "2.0" }), { isEdited: true });
  assert.deepEqual([folder, base], [{}, undefined]);
});
