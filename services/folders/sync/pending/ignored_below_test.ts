import assert from "node:assert/strict";
import { Look, Marks } from "./marks.ts";
import { IgnoredBelow } from "./ignored_below.ts";

/** A pass that looks at one path, and finds these names ignored by the rules of Photos. */
function pass(ignored: IgnoredBelow, marked: string, found: readonly string[]): string[] {
  const marks = new Marks();
  marks.add(marked, Look.FOLDER_BELOW);
  ignored.begin(marks);
  for (const path of found) ignored.found(path, "Photos");
  return ignored.end();
}

Deno.test("IgnoredBelow asks for a scan when its sample is gone, and other names may remain", () => {
  const ignored = new IgnoredBelow();
  const many = Array.from({ length: 100 }, (_, i) => `Photos/old/${i}`);
  assert.deepEqual(pass(ignored, "", [...many, "Photos/last"]), []);
  assert.deepEqual(pass(ignored, "Music", []), []);
  assert.deepEqual(ignored.list()?.map(({ paths, hasMore }) => [paths.length, hasMore]), [[10, true]]);
  assert.deepEqual(pass(ignored, "Photos/old", []), ["Photos"]);
  assert.deepEqual(pass(ignored, "Photos", ["Photos/last"]), []);
  assert.deepEqual(ignored.list(), [{ dir: "Photos", paths: ["Photos/last"], hasMore: false }]);
  assert.deepEqual(pass(ignored, "Photos/last", []), []);
  assert.equal(ignored.list(), undefined);
});
