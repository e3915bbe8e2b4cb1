import assert from "node:assert/strict";
import { type FinalFacts, type FinalStep, finalStep } from "./final_step.ts";

const UP_TO_DATE: FinalFacts = {
  mayWrite: true,
  mayCheckpoint: true,
  isLogComplete: true,
  isRebuilt: false,
  hasDamageChanged: false,
  needsRepair: false,
  hasMergedCatalog: false,
  hasOldFormatCheckpoint: false,
  isHeadDue: false,
  isCleanupDue: () => false,
};

const notAsked = () => assert.fail("The vault may have no checkpoint whose age could be judged");

Deno.test("finalStep writes a checkpoint where it may, and fails only if one is needed", () => {
  const cases: [Partial<FinalFacts>, FinalStep["writes"], "waits"?][] = [
    [{}, "nothing"],
    [{ isHeadDue: true }, "head"],
    [{ isLogComplete: false, isCleanupDue: notAsked }, "checkpoint"],
    [{ needsRepair: true }, "checkpoint"],
    [{ hasDamageChanged: true }, "checkpoint"],
    [{ hasMergedCatalog: true }, "checkpoint"],
    [{ hasOldFormatCheckpoint: true }, "checkpoint"],
    [{ isCleanupDue: () => true, isHeadDue: true }, "checkpoint"],

    [{ mayCheckpoint: false, isCleanupDue: notAsked }, "nothing"],
    [
      { mayCheckpoint: false, hasDamageChanged: true, hasMergedCatalog: true, hasOldFormatCheckpoint: true },
      "nothing",
    ],
    [{ mayCheckpoint: false, needsRepair: true }, "nothing", "waits"],
    [{ mayCheckpoint: false, isLogComplete: false, isHeadDue: true }, "head", "waits"],
    [{ mayCheckpoint: false, isLogComplete: false, isHeadDue: true, isRebuilt: true }, "nothing", "waits"],
    [{ mayCheckpoint: false, mayWrite: false, isHeadDue: true }, "nothing"],
  ];
  for (const [facts, writes, waits] of cases) {
    const expected = { writes, waitsForOtherNode: waits !== undefined };
    assert.deepEqual(finalStep({ ...UP_TO_DATE, ...facts }), expected, JSON.stringify(facts));
  }
});
