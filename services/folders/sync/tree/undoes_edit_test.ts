import assert from "node:assert/strict";
import { undoesEdit, undoesUnreadEdit } from "./undoes_edit.ts";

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

Deno.test("undoesUnreadEdit sees every lost line, but not a rewrite of the same line", () => {
  const cases = [
    ["a:\nb\nc\nd\n", "a:\n  b\nc\nd\n", "a:\nb\nc\nD\n", true],
    ["a\nb\nc\n", "a\n\nb\nc\n", "a\nb\nC\n", true],
    ["no\n-\nno\n-\nno\n", "yes\n-\nno\n-\nno\n", "no\n-\nno\n-\nyes\n", true],
    ["id,sum\n1,10\n", "id,sum\n1,10\n2,20\n", "id,sum\n1,10\n2,30\n", true],
    ['{\n"a":1\n}\n', '{\n"a":1,\n"b":2\n}\n', '{\n"a":1,\n"c":3\n}\n', true],
    ["report\ntime 1\nend\n", "report\ntime 2\nend\n", "report\ntime 3\nend\n", false],
    ["a\n", "a\nb\n", "a\nb\nc\n", false],
    ["a\nb\n", "a\r\nb\r\n", "a\nb\nc\n", false],
  ];
  for (const [before, incoming, saved, isUndone] of cases) {
    assert.equal(
      undoesUnreadEdit(before, incoming, saved),
      isUndone,
      JSON.stringify([before, incoming, saved]),
    );
  }
});
