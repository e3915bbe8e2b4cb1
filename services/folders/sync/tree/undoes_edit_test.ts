import assert from "node:assert/strict";
import { undoesEdit } from "./undoes_edit.ts";

Deno.test("undoesEdit tells a save from the old text from one that builds on the incoming edit", () => {
  const cases: [before: string, incoming: string, saved: string, isUndone: boolean][] = [
    ["a\n", "a\nb\n", "a\n", true],
    ["a b\n", "a  b\n", "a b\n", true],
    ["list\n", "list\nbuy milk\n", "list\ncall mum\n", true],
    ["list\n", "list\nb\n", "list\nc\n", true],
    ["on Monday\nat noon\nin town\n", "on Friday\nat noon\nin town\n", "on Monday\nat noon\nin Rome\n", true],
    ["one\ntwo\nthree\n", "one\nthree\n", "one\ntwo\nthree\nfour\n", true],
    ["one\ntwo\nthree\n", "two\none\nthree\n", "one\ntwo\nthree\nfour\n", true],
    ["list\n", "list\nbuy milk\n", "list\nbuy milk\ncall mum\n", false],
    ["list\n", "list\nbuy milk\n", "list\nbuy oat milk\n", false],
    ["list\n", "list\nb\n", "list\nb\nc\n", false],
    ["count = 1\n", "count = 2\n", "count = 3\n", false],
    ["one\ntwo\nthree\n", "one\nthree\n", "one\nthree\nfour\n", false],
    ["a b\n", "a  b\n", "a  b c\n", false],
  ];
  for (const [before, incoming, saved, isUndone] of cases) {
    assert.equal(undoesEdit(before, incoming, saved), isUndone, JSON.stringify([before, incoming, saved]));
  }
});
