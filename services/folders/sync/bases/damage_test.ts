import assert from "node:assert/strict";
import { hashOf } from "../entry.ts";
import type { Damage, Entry } from "../types.ts";
import type { Base } from "./base_index.ts";
import { damageOf, SUSPECTED } from "./damage.ts";

/** Each letter stands for a block. */
function hashes(blocks: string): string {
  return [...blocks].map((block) => hashOf(block)).join("");
}

Deno.test("damageOf tells damage from edits", () => {
  const same: Entry = { kind: "file", id: "1", stamp: "first", size: 9, mode: 0o644, mtime: "1.0", nlink: 1 };
  const renamed = { ...same, stamp: "second" };
  const written = { ...renamed, mtime: "2.0" };
  const recorded = { ...same, xattrs: "" };
  const base: Base = { kind: "file", size: 9, hashes: hashes("ab"), folder: recorded, tree: recorded };
  const known = hashes("xb");
  const rows: [what: string, damaged: string | undefined, entry: Entry, blocks: string, expected?: Damage][] =
    [
      ["intact", undefined, same, "ab"],
      ["other contents under the same stamp", undefined, same, "xb", "damaged"],
      ["a tag editor's change", undefined, renamed, "xb"],
      ["suspected, and renamed since", SUSPECTED, renamed, "xb", "damaged"],
      ["suspected, and written since", SUSPECTED, written, "xb"],
      ["suspected, but intact", SUSPECTED, same, "ab"],
      ["known, and touched since", known, written, "xb", "damaged"],
      ["known, and spreading", known, same, "xy", "damaged"],
      ["known, and edited elsewhere", known, written, "xc", "edited"],
      ["known, and overwritten", known, written, "cb"],
      ["known, and mended", known, written, "ab"],
    ];
  for (const [what, damaged, entry, blocks, expected] of rows) {
    assert.equal(damageOf({ ...base, damaged }, entry, hashes(blocks), true), expected, what);
  }
  assert.equal(damageOf(base, same, known, false), undefined, "a file system without change times");
});
