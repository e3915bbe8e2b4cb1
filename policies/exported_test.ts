import assert from "node:assert/strict";
import { type Action, type Export, may, namesOnTheWay } from "./mod.ts";

const of = (path: string, more: Partial<Export> = {}): Export => ({
  path,
  write: false,
  compute: false,
  ...more,
});
const allows = (exports: Export[], action: Action, path: string): boolean =>
  may({ name: "node:beta", standing: "claimed", exports }, action, () => path).effect === "allow";

Deno.test("may: another node reads at and below what is exported, and nothing else", () => {
  const exports = [of("/data/pub")];
  for (const path of ["/data/pub", "/data/pub/a/b"]) assert.ok(allows(exports, "read", path), path);
  for (const path of ["/", "/data", "/data/public", "/data/pu", "/secret"]) {
    assert.ok(!allows(exports, "read", path), path);
  }
  for (const action of ["write", "create", "remove", "setattr", "compute", "bind"] as const) {
    assert.ok(!allows(exports, action, "/data/pub/a"), action);
  }
  // A node that gets an export later must find the root there.
  assert.ok(allows([], "walk", "/") && !allows([], "read", "/"));
});

Deno.test("may: the way to an export can be walked, and is not read", () => {
  const exports = [of("/data/pub")];
  for (const path of ["/", "/data", "/data/pub"]) assert.ok(allows(exports, "walk", path), path);
  for (const path of ["/dat", "/data/x", "/x", "/x/head/data"]) {
    assert.ok(!allows(exports, "walk", path), path);
  }
  assert.deepEqual(namesOnTheWay([of("/a/b"), of("/a/b/c"), of("/a/d/e"), of("/z")], "/a"), ["b", "d"]);
  assert.deepEqual(namesOnTheWay([of("/a/b"), of("/z")], "/"), ["a", "z"]);
});

Deno.test("may: with write another node changes what is below an export, but not the exported name", () => {
  const exports = [of("/data", { write: true }), of("/notes")];
  for (const action of ["write", "create", "remove", "setattr"] as const) {
    assert.ok(allows(exports, action, "/data/file"), action);
    assert.ok(!allows(exports, action, "/notes/file"), action);
  }
  assert.ok(!allows(exports, "remove", "/data"));
  assert.ok(allows([...exports, of("/", { write: true })], "remove", "/data"));
});

Deno.test("may: of the log another node reads the events only, whatever is exported", () => {
  for (const exports of [[], [of("/", { write: true })]]) {
    assert.ok(allows(exports, "walk", "/log") && allows(exports, "read", "/log/events"));
    assert.ok(!allows(exports, "read", "/log") && !allows(exports, "walk", "/log/errors"));
    assert.ok(!allows(exports, "write", "/log/events"));
  }
});

Deno.test("may: what others export is exported to nobody", () => {
  for (const path of ["/n", "/n/gamma", "/n/gamma/data"]) assert.ok(!allows([of("/")], "walk", path), path);
  assert.ok(allows([of("/")], "read", "/notes"));
});

Deno.test("may: compute paths need compute for the file at their end", () => {
  const exports = [of("/data/pub", { compute: true }), of("/notes", { write: true })];
  for (const path of ["/x", "/x/head:n=1", "/x/head/data", "/x/head/data/pub/f"]) {
    assert.ok(allows(exports, "walk", path), path);
  }
  assert.ok(allows(exports, "read", "/x/head/data/pub/f"));
  assert.ok(!allows(exports, "read", "/x/head/notes/f"));
  assert.ok(!allows(exports, "walk", "/x/head/notes"));
  assert.ok(!allows([of("/notes")], "walk", "/x"));
  assert.ok(!allows([of("/")], "walk", "/x"), "not even where everything is exported");
});

Deno.test("may: saving a view needs both compute and write for its source", () => {
  const saves = (rights: Partial<Export>) => allows([of("/data", rights)], "write", "/x/gunzip/data/f");
  assert.deepEqual([{ compute: true }, { write: true }, { compute: true, write: true }].map(saves), [
    false,
    false,
    true,
  ]);
  assert.ok(!allows([of("/data", { compute: true, write: true })], "remove", "/x/gunzip/data/f"));
});
