import assert from "node:assert/strict";
import { Look, Marks } from "./marks.ts";

const PATHS = ["a", "a/b", "a/b/c", "a/bc", "x"];

Deno.test("a mark covers its path, and what is below only if it says so", () => {
  for (const look of [0, Look.TREE, Look.FOLDER_BELOW, Look.TREE_BELOW]) {
    const marks = new Marks();
    assert.ok(marks.isEmpty);
    marks.add("a/b", look);
    // A later, narrower mark takes nothing away.
    marks.add("a/b", 0);
    assert.ok(!marks.isEmpty);
    assert.deepEqual([...marks.paths()], ["a/b"]);
    assert.deepEqual(PATHS.filter((path) => marks.reaches(path)), ["a", "a/b"]);
    const isDeep = look === Look.FOLDER_BELOW || look === Look.TREE_BELOW;
    assert.deepEqual(PATHS.filter((path) => marks.covers(path)), isDeep ? ["a/b", "a/b/c"] : ["a/b"]);
  }
});

Deno.test("a change of a journal marks its database, but never a path outside its directory", () => {
  const marks = new Marks();
  for (const path of ["d/db-wal", "..-wal", ".-shm"]) marks.add(path, Look.TREE);
  assert.deepEqual([...marks.paths()].sort(), [".-shm", "..-wal", "d/db", "d/db-wal"].sort());
});

Deno.test("too many marks become one that compares everything", () => {
  const marks = new Marks();
  const below = "/d".repeat(999);
  for (let i = 0; i < 202; i++) marks.add(i + below, 0);
  assert.deepEqual([[...marks.paths()], marks.look], [[""], Look.ALL]);
});
