import assert from "node:assert/strict";
import {
  type Held,
  heldBy,
  isLastCopy,
  isLastCopyOfVersion,
  mayHaveLost,
  storesEverything,
  suppliersOf,
} from "./mod.ts";

const holders = (...all: Held[]) => all.map((holds) => ({ holds }));

Deno.test("only whole holders supply history, and incomplete ones supply nothing", () => {
  const all = holders("whole", "thin", "cached", "thin-incomplete", "on-demand", "bounded", "lacking");
  assert.deepEqual(suppliersOf(all, "history"), holders("whole"));
  assert.deepEqual(suppliersOf(all, "current files"), holders("whole", "thin", "cached"));
});

Deno.test("a copy is the last one unless a single other holder has everything that is needed", () => {
  const table: [others: Held[], ofCurrentFiles: boolean, ofHistory: boolean][] = [
    [[], true, true],
    [["on-demand", "bounded", "lacking", "thin-incomplete"], true, true],
    [["thin", "thin"], false, true],
    [["bounded", "whole"], false, false],
  ];
  for (const [others, ...expected] of table) {
    const found = (["current files", "history"] as const).map((need) => isLastCopy(holders(...others), need));
    assert.deepEqual(found, expected, others.join());
  }
});

Deno.test("what each storage mode holds, and whether it can lose contents", () => {
  const table = [
    [{ isOnDemand: false }, ["whole", "lacking", true, true]],
    [{ isOnDemand: false, isThin: true }, ["thin", "thin-incomplete", false, true]],
    [{ isOnDemand: true, isThin: true }, ["thin", "thin-incomplete", false, true]],
    [{ isOnDemand: true }, ["on-demand", "on-demand", false, false]],
    [{ isOnDemand: true, isBounded: true }, ["bounded", "bounded", false, false]],
  ] as const;
  for (const [mode, expected] of table) {
    const found = [heldBy(mode, true), heldBy(mode, false), storesEverything(mode), mayHaveLost(mode)];
    assert.deepEqual(found, expected, JSON.stringify(mode));
  }
});

Deno.test("isLastCopyOfVersion is false only if a restore point was made while the file had the version", () => {
  const cases: [number[], boolean][] = [[[], true], [[4, 8], true], [[5], false], [[1, 7, 9], false]];
  for (const [backedUp, expected] of cases) {
    assert.equal(isLastCopyOfVersion({ since: 5, until: 8 }, backedUp), expected, String(backedUp));
  }
});
