import assert from "node:assert/strict";
import { BaseIndex } from "../bases/base_index.ts";
import { Unconfirmed } from "../pending/backlog.ts";
import { beginFirstSync, checkRulesAccepted, endFirstSync, isIgnoredElsewhere } from "./incoming_rules.ts";

const FILE = { kind: "file", id: "1" };
const bytesOf = (text) => new TextEncoder().encode(text);

/** A backed-up folder whose file of rules has the text `before`, while the tree's has `after`. */
function folderWith(index, facts) {
  const { before = "", after = "*.jpg", kind = "file", direction = "both", released = [] } = facts;
  const { isBackedUp = true, excludesCaches = false, isWrittenHere = false } = facts;
  return {
    index,
    direction,
    disk: { root: "/folder", head: () => bytesOf(before) },
    backlog: { released: new Set(released), questionAt: (path) => path === facts.waiting && "accept rules" },
    tree: {
      coverage: () => ({ path: "/vol/v", isBackedUp, excludesCaches }),
      isWrittenHere: () => isWrittenHere,
      stat: () => [FILE],
      load: () => [{ entry: { kind }, bytes: bytesOf(after) }],
    },
  };
}

async function waits(index, facts) {
  const name = { path: facts.path ?? ".lux9ignore", folder: FILE, tree: facts.isRemoved ? undefined : FILE };
  try {
    await checkRulesAccepted(folderWith(index, facts), name);
    return false;
  } catch (thrown) {
    if (thrown instanceof Unconfirmed) return true;
    throw thrown;
  }
}

Deno.test("another node's rules wait for the user if they could take files out of a backup", async () => {
  using index = new BaseIndex(":memory:");
  const rows = [
    [{}, true],
    [{ direction: "receive-only" }, true],
    [{ before: "!keep.jpg", isRemoved: true }, true],
    [{ kind: "symlink", after: "" }, true],
    [{ path: "d/CACHEDIR.TAG", excludesCaches: true }, true],
    [{ path: ".stignore", before: "a\nb", after: "a" }, true],
    [{ path: "d/CACHEDIR.TAG" }, false],
    [{ before: "*.jpg\n*.png" }, false],
    [{ before: "*.jpg", isRemoved: true }, false],
    [{ isBackedUp: false }, false],
    [{ isWrittenHere: true }, false],
    [{ released: [".lux9ignore"] }, false],
    [{ direction: "send-only" }, false],
  ];
  for (const [facts, expected] of rows) {
    assert.equal(await waits(index, facts), expected, JSON.stringify(facts));
  }
});

Deno.test("rules that were written here wait too once they were moved to another directory", async () => {
  using index = new BaseIndex(":memory:");
  const side = { id: FILE.id, stamp: "", mode: 0o644, mtime: "1.0", xattrs: "" };
  index.set("cache/.lux9ignore", { kind: "file", size: 1, hashes: "", folder: side, tree: side });
  assert.ok(await waits(index, { isWrittenHere: true }));
});

Deno.test("a new folder accepts rules without a question only until its first sync has ended", async () => {
  using index = new BaseIndex(":memory:");
  beginFirstSync(index);
  for (const retry of [{ path: "large", isUnfinished: true }, { path: "d/.lux9ignore" }]) {
    endFirstSync(index, { retries: () => [retry] });
    assert.ok(!await waits(index, {}));
  }
  endFirstSync(index, { retries: () => [{ path: "unreadable" }] });
  assert.ok(await waits(index, {}));
});

Deno.test("a file counts as ignored elsewhere if waiting rules above it name it or one of its directories", async () => {
  const folder = folderWith(undefined, { waiting: "d/.lux9ignore", after: "*.jpg\nbuild/" });
  const rows = [
    ["d/e/a.jpg", true],
    ["d/build/a", true],
    ["d/build", false],
    ["d/a.txt", false],
    ["a.jpg", false],
  ];
  for (const [path, expected] of rows) {
    assert.equal(await isIgnoredElsewhere(folder, path, false), expected, path);
  }
});
