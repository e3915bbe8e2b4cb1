import { deepStrictEqual as assertEquals, throws as assertThrows } from "node:assert/strict";
import { MergeRules } from "./merge_rules.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

Deno.test("MergeRules merge prose and source text, and nothing that breaks when merged", () => {
  const rules = new MergeRules();
  for (const path of ["notes.md", "a/b/main.rs", "README", "d/Makefile"]) {
    assertEquals(rules.allows(path), true, path);
  }
  for (
    const path of [
      ".git/description.md",
      "a/.git/hooks/x.sh",
      "package-lock.json",
      "pnpm-lock.yaml",
      "Cargo.lock",
      "deno.lock",
      "data.json",
      "table.csv",
      "x.yaml",
      "page.md.fn",
      "photo.jpg",
      "noending",
      "app.min.js",
    ]
  ) assertEquals(rules.allows(path), false, path);
});

Deno.test("a volume's MergeRules replace the default, except for files that never merge", () => {
  const rules = new MergeRules(["**", "*", "!drafts/**", "drafts/*/keep.?d"]);
  assertEquals(rules.allows("a/b.json"), true);
  assertEquals(rules.allows("drafts/x"), false);
  assertEquals(rules.allows("drafts/a/keep.md"), true);
  assertEquals(rules.allows("drafts/a/b/keep.md"), false);
  assertEquals(rules.allows("a/.git/config"), false);
  assertEquals(rules.allows("x.fn"), false);
  assertThrows(() => new MergeRules([""]), RangeError);
  assertThrows(() => new MergeRules(["x".repeat(256)]), RangeError);
});

Deno.test("MergeRules are fast on a glob with many stars", () => {
  assertEquals(new MergeRules(["*a".repeat(100) + "b"]).allows("a".repeat(255)), false);
  assertEquals(new MergeRules(["**/a/".repeat(50) + "b"]).allows("a/".repeat(1000) + "c"), false);
});

Deno.test("MergeRules treat invalid or overlong text as binary", () => {
  const rules = new MergeRules();
  assertEquals(rules.merges("a.md", bytes("text")), true);
  assertEquals(rules.merges("a.md", new Uint8Array([0x66, 0xff])), false);
  assertEquals(rules.merges("a.md", new Uint8Array([0x66, 0])), false);
  assertEquals(rules.merges("a.md", new Uint8Array(65537).fill(0x61)), false);
});
