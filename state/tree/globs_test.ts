import assert from "node:assert/strict";
import { matcher } from "./globs.ts";

Deno.test("the last glob that fits a path decides whether it is merged", () => {
  const rows = [
    // Globs, paths that match, and paths that do not.
    [["*.md"], ["a.md", "d/e/a.md"], ["a.mdx", "a.md/b", "amd"]],
    [["docs/*.md"], ["docs/a.md"], ["docs/d/a.md", "x/docs/a.md"]],
    [["docs/**/?.md"], ["docs/a.md", "docs/d/e/a.md"], ["docs/ab.md", "a.md"]],
    [["*.md", "!secret*"], ["a.md"], ["secret.md", "d/secret.md"]],
    [["!secret*", "*.md"], ["secret.md"], ["secret.txt"]],
    [["*", "!*.db", "keep.d?"], ["a.txt", "keep.db"], ["a.db"]],
    [["*file*"], ["Makefile", "d/file.in"], ["file/a"]],
    [[], [], ["a"]],
  ];
  for (const [globs, fitting, others] of rows) {
    assert.deepEqual([...fitting, ...others].filter(matcher(globs)), fitting, globs.join(" "));
  }
});

Deno.test("an empty or too long glob is refused", () => {
  for (const glob of ["", "!", "a".repeat(256)]) assert.throws(() => matcher([glob]), RangeError);
});
