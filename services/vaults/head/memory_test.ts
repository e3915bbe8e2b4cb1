import assert from "node:assert/strict";
import { newHead } from "../exchange/update/update_rules.ts";
import { HEAD_SCHEMA } from "./head.ts";
import { mayReadFrom, regression } from "./memory.ts";

const [A, B] = [..."ab"].map((digit) => digit.repeat(64));
const headOf = (lineage, paper = "p") =>
  HEAD_SCHEMA.parse({ ...newHead({ id: "v", name: "v" }, `age1${paper.repeat(58)}`), lineage });
const SEEN = headOf([[A, 1], [B, 2]]);

Deno.test("a head that lacks any writer's last known head is an old state, however far the others have got", () => {
  for (const lineage of [[[A, 1], [B, 2]], [[B, 2], [A, 3]]]) {
    assert.equal(regression(headOf(lineage), SEEN), undefined);
  }
  for (const lineage of [[], [[A, 9]], [[A, 9], [B, 1]]]) {
    assert.match(regression(headOf(lineage), SEEN), /old state/);
  }
  assert.equal(regression(SEEN, undefined), undefined);
});

Deno.test("a node that only reads uses the head that it knows, or a later one from a writer that it trusts", () => {
  const later = [[A, 3], [B, 2]];
  const rows = [
    [SEEN, SEEN, [B], true],
    [headOf(later), SEEN, [A], true],
    [headOf(later), SEEN, [B], false],
    [headOf([[A, 3]]), SEEN, [A], false],
    [headOf(later), SEEN, undefined, true],
    [headOf(later, "q"), SEEN, undefined, false],
    [headOf(later), undefined, undefined, false],
  ];
  for (const [i, [head, seen, writers, expected]] of rows.entries()) {
    assert.equal(mayReadFrom({ head, by: A }, { seen, writers }), expected, `row ${i}`);
  }
});
