/** The judge is worth only as much as its comparison notices. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { differences, type Entry, isNamed, type Naming, readTree } from "./compare.ts";

function file(text: string, mode = 0o644, mtimeMs = 1000): Entry {
  return { type: "file", mode, mtimeMs, bytes: Buffer.from(text) };
}

function problem(expected?: Entry, found?: Entry, prefixBytesMin?: number): string {
  const only = <T>(value?: T) => new Map(value === undefined ? [] : [["a", value]]);
  return differences(only(expected), only(found), only(prefixBytesMin))[0]?.problem ?? "equal";
}

Deno.test("differences: finds a change of any one property", () => {
  const link = (target: string): Entry => ({ type: "symlink", target });
  assert.equal(problem(file("one"), file("one")), "equal");
  assert.match(problem(file("one"), undefined), /missing/);
  assert.match(problem(undefined, file("one")), /should not be there/);
  assert.match(problem(file("one"), file("two")), /other contents/);
  assert.match(problem(file("one"), file("on")), /2 bytes instead of 3/);
  assert.match(problem(file("one"), file("one", 0o600)), /mode 600/);
  assert.match(problem(file("one"), file("one", 0o644, 1001)), /modification time/);
  assert.match(problem(file("one"), { type: "directory", mode: 0o644 }), /directory instead of a file/);
  assert.match(problem(link("x"), link("y")), /points to y/);
});

Deno.test("differences: a growing file may be a prefix, if it has all that was written before the backup", () => {
  assert.equal(problem(file("abcdef"), file("abcd", 0o644, 5), 3), "equal");
  assert.match(problem(file("abcdef"), file("ab"), 3), /had 3 before/);
  assert.match(problem(file("abcdef"), file("abXd"), 3), /no prefix/);
  assert.match(problem(file("abcdef"), file("abcdefg"), 3), /no prefix/);
  assert.match(problem(file("abcdef"), undefined, 3), /missing/);
});

Deno.test("readTree: reads hidden files and empty directories, and follows no symlink", () => {
  const top = mkdtempSync(join(tmpdir(), "lux9-judge-"));
  try {
    mkdirSync(join(top, "a/empty"), { recursive: true });
    writeFileSync(join(top, "a/.hidden"), "text");
    symlinkSync("a", join(top, "link"));
    const found = [...readTree(top)].map(([path, { type }]) => `${path} ${type}`).sort();
    assert.deepEqual(found, ["a directory", "a/.hidden file", "a/empty directory", "link symlink"]);
  } finally {
    rmSync(top, { recursive: true });
  }
});

const NAMING: Naming = {
  tops: ["/disk/home", "/vol/home"],
  innerFolders: ["project-1"],
  ignoredBy: new Map([["shot-3.raw", "*.raw"]]),
};

Deno.test("isNamed: accepts the path, a directory above it, and the rule that ignores it", () => {
  for (
    const output of [
      "leaves out /disk/home/project-1/day-2/shot-3.raw.",
      "leaves out other, project-1/day-2/shot-3.raw, and more",
      "unfinished: '/vol/home/project-1/day-2/shot-3.raw'",
      "leaves out day-2/ (ignored)",
      "leaves out 1 file (*.raw)",
    ]
  ) assert.ok(isNamed("project-1/day-2/shot-3.raw", output, NAMING), output);
});

Deno.test("isNamed: refuses counts, the tops of folders, and the names of other files", () => {
  for (
    const output of [
      "",
      "leaves out 1 ignored file: see .lux9ignore in /",
      "folder /disk/home: in sync with /vol/home",
      "folder /disk/home/project-1: in sync with /vol/project-1",
      "leaves out project-1/day-2/shot-4.raw",
      "leaves out project-1/day-2/shot-3.raw.old, day-22 and ay-2",
      "leaves out /disk/other/project-1/day-2/shot-3.raw",
      "leaves out *.raw2",
    ]
  ) assert.ok(!isNamed("project-1/day-2/shot-3.raw", output, NAMING), output);
  assert.ok(!isNamed("project-1/day-2/kept-5.raw", "leaves out *.raw", NAMING), "No rule ignores this file");
  assert.ok(!isNamed("project-1/.lux9ignore", "see .lux9ignore", NAMING));
});

Deno.test("the judge imports only node: modules and its own files", () => {
  const folder = import.meta.dirname!;
  for (const name of readdirSync(folder)) {
    const source = readFileSync(join(folder, name), "utf8");
    for (const [, specifier] of source.matchAll(/\b(?:from |import ?\(?)"([^"\n]+)"/g)) {
      assert.match(specifier, /^node:|^\.\/\w+\.ts$/, `${name} imports ${specifier}`);
    }
  }
});
