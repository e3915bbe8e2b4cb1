import assert from "node:assert/strict";
import { hasSyncthingSyntax, SyncthingRules } from "./syncthing_rules.ts";

/** Rules, the paths that they exclude, and paths that they do not. */
const CASES = [
  ["foo", "foo d/foo foo/x", "food xfoo"],
  ["/foo", "foo foo/x", "d/foo"],
  ["a/b", "a/b d/a/b", "a xa/b"],
  ["dir/", "dir/x", "dir"],
  ["te*st", "test d/telerest", "tele/rest"],
  ["te**st", "test tele/sub/rest", "tester"],
  ["te??st\n[a-c]", "tebest b", "teb/st test d"],
  ["**/cache", "cache d/cache", "caches"],
  ["*.{pem,k{ey,db}}", "a.pem d/a.key a.kdb", "a.k"],
  [" (?d)(?i)Private \r\n// x", "private PRIVATE/a", "x"],
  ["!keep.o\n*.o\n!late.o", "a.o late.o", "keep.o"],
  ["#include d/more", "tax", "d/tax"],
];

function rulesOf(text: string): SyncthingRules {
  const files: Record<string, string> = { "top/.stignore": text, "top/d/more": "#include more\n/tax" };
  return new SyncthingRules("top/.stignore", (path) => files[path]);
}

Deno.test("SyncthingRules follows Syncthing's syntax", () => {
  for (const [text, excluded, others] of CASES) {
    const found = `${excluded} ${others}`.split(" ").filter((path) => rulesOf(text).excludes(`top/${path}`));
    assert.equal(found.join(" "), excluded, text);
  }
});

Deno.test("SyncthingRules excludes everything if its rules are missing or endless", () => {
  for (const text of ["#include missing", "{a,b}".repeat(100)]) assert.ok(rulesOf(text).excludes("top/x"));
});

Deno.test("hasSyncthingSyntax leaves git's rules alone", () => {
  assert.ok(["(?d)a", "a\n!(?i)b", "*.{a,b}", "// note", "#include a"].every(hasSyncthingSyntax));
  assert.ok(!hasSyncthingSyntax("# {a,b}\n# include\n*\n!*.md\n/{arch}/"));
});

Deno.test("SyncthingRules counts the steps that lead to empty alternatives", () => {
  assert.equal(rulesOf("{,}".repeat(8)).unreadable, undefined);
  // The 65,536 empty patterns alone would fit the limit.
  assert.notEqual(rulesOf("{,}".repeat(16)).unreadable, undefined);
});
