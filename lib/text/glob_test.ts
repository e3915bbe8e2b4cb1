import assert from "node:assert/strict";
import { type GlobSyntax, matchesGlob, parseGlob } from "./glob.ts";

const SYNTAXES: readonly GlobSyntax[] = [
  {},
  { escape: { atEnd: "" } },
  { escape: { atEnd: "\\" }, sets: true },
];

Deno.test("the syntaxes of merge rules, policies and recipes keep their released meaning", () => {
  const cases: [pattern: string, name: string, ...matches: boolean[]][] = [
    ["a*b?", "axbb😀", true, true, true],
    ["*a", "ab", false, false, false],
    ["**", "", true, true, true],
    ["\\*", "*", false, true, true],
    ["\\*", "\\x", true, false, false],
    ["*\\", "a\\", true, false, true],
    ["*\\", "a", false, false, false],
    ["[a-c]", "b", false, false, true],
    ["[a-c]", "[a-c]", true, true, false],
    ["[!]a-]", "b", false, false, true],
    ["[^]a-]", "-", false, false, false],
    ["[a", "[a", true, true, true],
  ];
  for (const [pattern, name, ...matches] of cases) {
    const found = SYNTAXES.map((syntax) => matchesGlob(parseGlob(pattern, syntax), [...name]));
    assert.deepEqual(found, matches, `${pattern} ${name}`);
  }
});
