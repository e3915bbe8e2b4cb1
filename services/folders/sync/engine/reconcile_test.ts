import assert from "node:assert/strict";
import { addsNothing } from "./reconcile.ts";

/** A block's hash for each letter. */
const hashesOf = (blocks: string) => [...blocks].map((letter) => letter.repeat(22)).join("");

Deno.test("the tree's file adds nothing only if each of its blocks is the base's or the folder's", () => {
  const addsNothingTo = (tree: string, folder: string) =>
    addsNothing({ hashes: hashesOf(tree) }, { hashes: hashesOf(folder) }, hashesOf("abc"));
  assert.equal(addsNothingTo("abc", "xyz"), true);
  assert.equal(addsNothingTo("xbc", "xyz"), true, "an interrupted patch");
  assert.equal(addsNothingTo("abq", "xbc"), false, "an edit of another block");
  assert.equal(addsNothingTo("ab", "xbc"), false, "a cut");
  assert.equal(addsNothingTo("abcd", "xbc"), false, "an appended block");
});
