import assert from "node:assert/strict";
import { withCopyPaths } from "./copy_paths.ts";
import { splitPath } from "./glob.ts";

const view = (kind, tree, disk) => ({ kind, tree: splitPath(tree), disk: splitPath(disk) });
const copiesOf = (glob, views, { effect = "deny", aliases = (names) => [names] } = {}) =>
  withCopyPaths({ effect, paths: [glob] }, views, aliases).copyPaths ?? [];

Deno.test("a denial covers each view into which its folder puts the same files", () => {
  const rows = [
    ["served", "synced", true],
    ["synced", "served", true],
    ["synced", "synced", true],
    ["received", "served", true],
    ["received", "synced", true],
    ["served", "served", false],
    ["served", "received", false],
    ["synced", "received", false],
  ];
  for (const [source, target, isCovered] of rows) {
    const views = [view(source, "/a", "/home/work"), view(target, "/b", "/home/work")];
    assert.deepEqual(copiesOf("/a/secret", views), isCovered ? ["/b/secret"] : [], `${source} to ${target}`);
  }
});

Deno.test("a denial follows its files into folders above and below, but a whole backup closes no project in it", () => {
  const views = [
    view("synced", "/vol/home", "/home"),
    view("served", "/project", "/home/code/project"),
    view("served", "/other", "/srv"),
  ];
  const rows = [
    ["/project/.env", ["/vol/home/code/project/.env"]],
    ["/vol/home/code/project/.env", ["/project/.env"]],
    ["/vol/home/c*/*/*.key", ["/project/*.key"]],
    ["/vol/home/**/.env", ["/project/**/.env"]],
    ["/vol/home/code", ["/project"]],
    ["/vol/home/photos", []],
    ["/vol/home/x*/project/.env", []],
    ["/vol/home", []],
    ["/vol", []],
    ["/other/.env", []],
  ];
  for (const [glob, expected] of rows) assert.deepEqual(copiesOf(glob, views), expected, glob);
});

Deno.test("a denial of a whole folder covers its copy, also through an alias, and other rules do not spread", () => {
  const views = [view("synced", "/vol/work", "/work"), view("served", "/w*rk", "/work")];
  assert.deepEqual(copiesOf("/vol/work", views), ["/w\\*rk"]);
  const aliases = (names) => [names, ["vol", "work", ...names.slice(1)]];
  assert.deepEqual(copiesOf("/bound/secret", views, { aliases }), ["/w\\*rk/secret"]);
  for (const effect of ["allow", "audit"]) assert.deepEqual(copiesOf("/vol/work/a", views, { effect }), []);
});

Deno.test("a denial finds a folder whose name is composed differently", () => {
  const views = [view("synced", "/home", "/home"), view("served", "/cafe", "/home/cafe\u0301")];
  for (const name of ["caf\u00e9", "*\u00e9"]) {
    assert.deepEqual(copiesOf(`/home/${name}/a`, views), ["/cafe/a"]);
  }
});
