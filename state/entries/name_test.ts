import assert from "node:assert/strict";
import { authorOf } from "./id.ts";
import { conflictName, isName, lostName } from "./name.ts";

const AUTHOR = authorOf(Uint8Array.fromHex("0123456789abcdef"));

Deno.test("a name has 1 to 255 bytes of UTF-8, and cannot lead out of its directory", () => {
  for (const name of ["a", "...", ".a", "a\nb", "a".repeat(255), "€".repeat(85)]) {
    assert.ok(isName(name), name);
  }
  for (
    const name of ["", ".", "..", "a/b", "a\0", "\ud800", "a".repeat(256), "€".repeat(86), "é".repeat(128)]
  ) {
    assert.ok(!isName(name), name);
  }
});

Deno.test("a conflict name tells its original, and its suffix never nests", () => {
  for (const name of ["notes.txt", "two\nlines", "a.conflict-of-interest"]) {
    assert.equal(lostName(name), undefined);
    const first = conflictName(name, AUTHOR, "aaaaaaaa");
    assert.equal(first, `${name}.conflict-01234567-aaaaaaaa`);
    assert.equal(lostName(first), name);
    assert.equal(lostName(`${first}.bak`), undefined);
    assert.equal(conflictName(first, AUTHOR, "b".repeat(64)), `${name}.conflict-01234567-${"b".repeat(64)}`);
  }
});

Deno.test("the conflict name of a long name is cut between characters, with room for a journal's suffix", () => {
  for (const name of ["a".repeat(255), "€".repeat(85), "😀".repeat(63)]) {
    for (const suffix of ["", "-journal"]) {
      const shown = conflictName(name, AUTHOR, "aaaaaaaa", suffix.length);
      assert.ok(isName(shown + suffix));
      assert.ok(!isName(shown + suffix + [...name][0]), "It is cut no more than needed");
      assert.ok(name.startsWith(lostName(shown)));
    }
  }
});
