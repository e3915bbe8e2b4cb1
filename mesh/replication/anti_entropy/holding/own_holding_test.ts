import assert from "node:assert/strict";
import { OwnHolding } from "./own_holding.ts";

/** A replica with files of ten bytes, numbered from 1, that lacks the contents of those in `absent`. */
function holdingOf(count, absent) {
  const rows = Array.from({ length: count }, (_, i) => ({ ino: i + 1, nlink: 1, content: i + 1, size: 10 }));
  return new OwnHolding({
    index: { heads: () => [], nodesAfter: (after, most) => rows.slice(after, after + most) },
    hasAbsent: true,
    lacks: (content) => absent.includes(content),
    thin: { away: () => [] },
    mode: {},
  });
}

Deno.test("a replica has all contents only if no file lacks them, however late it is counted", async () => {
  for (const absent of [[], [1], [500, 501], [2001]]) {
    const holding = holdingOf(2001, absent);
    await holding.count();
    const { missing, hasAll } = holding.now();
    assert.deepEqual(missing, { files: absent.length, bytes: 10 * absent.length });
    assert.equal(hasAll, absent.length === 0);
  }
});

Deno.test("an outdated count never says that a replica has all contents", async () => {
  const holding = holdingOf(3, []);
  assert.equal(holding.now().hasAll, false);
  await holding.count();
  holding.renewed();
  assert.equal(holding.now().hasAll, false);
});
