import assert from "node:assert/strict";
import { NineError } from "../../9p/mod.ts";
import { readContainedLink } from "./contained_links.ts";

/** Whether the kernel gets the text of the link /top/dir/link. Only a node has `facts`, and it may refuse the link itself. */
async function isRead(text, { facts, isRefused, contains, rootPath = "/top" }) {
  const all = { text, climbs: 0, isFollowed: true, staysInTree: true, mayNameTop: false, ...facts };
  const server = {
    parent: (path) => path.slice(0, Math.max(0, path.lastIndexOf("/"))),
    name: (path) => path.split("/").at(-1),
    readlink: () => isRefused ? Promise.reject(new NineError("EPERM", "It leaves its place")) : text,
    getxattr: () => new TextEncoder().encode(JSON.stringify(all)),
  };
  const fs = {
    server,
    rootPath,
    isNode: facts !== undefined,
    showsWholeNode: rootPath === "",
    moves: { mountPoint: "/mnt" },
  };
  try {
    assert.equal(await readContainedLink(fs, "/top/dir/link", {}, contains), text);
    return true;
  } catch (thrown) {
    if (thrown.code === "EPERM") return false;
    throw thrown;
  }
}

async function check(rows) {
  for (const row of rows) assert.equal(await isRead(row[0], row[1]), row[2], JSON.stringify(row));
}

Deno.test("a mount that contains links reads only those that stay below its own top", () =>
  check([
    ["../file", { contains: true }, true],
    ["../../file", { contains: true }, false],
    ["../../file", { contains: true, rootPath: "" }, true],
    ["a/../../file", { contains: true }, false],
    ["/outside", { contains: true }, false],
    ["/outside", { contains: false }, true],
  ]));

Deno.test("a mount of a part of a node refuses a link that stays in its volume but leaves the mount", () =>
  check([
    ["../../file", { facts: { depth: 2, climbs: 2 } }, false],
    ["a/../file", { facts: { depth: 2, climbs: 1 } }, true],
    ["a/../file", { facts: { depth: 2, climbs: 1, isFollowed: false } }, false],
    ["../../file", { facts: { climbs: 2 } }, true],
    ["../../file", { facts: { climbs: 2 }, contains: true }, false],
  ]));

Deno.test("a link that the node refuses is read only if it names its own place, is harmless, or the user allows all", () => {
  const refused = (facts, contains?) => ({ isRefused: true, facts: { depth: 0, ...facts }, contains });
  return check([
    ["/outside", refused({}), false],
    ["/outside", refused({}, false), true],
    ["/mnt/dir/file", refused({ mayNameTop: true }), true],
    ["/mnt/dir/file", refused({}), false],
    ["/mnt/file", refused({ mayNameTop: true }), false],
    ["/mnt/file", refused({ mayNameTop: true, depth: 1 }), true],
    ["/mnt/dir/../file", refused({ mayNameTop: true }), false],
    ["/dev/null", refused({ isOfMount: true }), true],
    ["/dev/null", refused({}), false],
    ["/dev/null", refused({ isOfMount: true }, true), false],
    ["/outside", refused({ isOfMount: true }), false],
  ]);
});
