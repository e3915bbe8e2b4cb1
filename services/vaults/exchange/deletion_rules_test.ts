import assert from "node:assert/strict";
import {
  fateOfPack,
  type LeftoverFacts,
  type PackFacts,
  reasonToKeepLeftovers,
  SMALL_PACK_BYTES,
} from "./deletion_rules.ts";

Deno.test("reasonToKeepLeftovers: each doubt alone stops the deletion", () => {
  const healthy: LeftoverFacts = {
    mayWrite: true,
    isRebuilt: false,
    hasPassedOverHead: false,
    hasDamage: false,
    hasStaleClaim: false,
  };
  const cases: [Partial<LeftoverFacts>, ReturnType<typeof reasonToKeepLeftovers>][] = [
    [{}, undefined],
    [{ mayWrite: false }, "read-only"],
    [{ isRebuilt: true }, "rebuilding"],
    [{ hasPassedOverHead: true }, "second head"],
    [{ hasDamage: true }, "damage"],
    [{ hasStaleClaim: true }, "stale claim"],
  ];
  for (const [facts, reason] of cases) {
    assert.equal(reasonToKeepLeftovers({ ...healthy, ...facts }), reason, JSON.stringify(facts));
  }
});

Deno.test("fateOfPack deletes only sparse or damaged packs that no other replica claims", () => {
  const bytes = 8 * SMALL_PACK_BYTES;
  const unused: PackFacts = {
    bytes,
    liveBytes: 0,
    isDamaged: false,
    hasUnreadableList: false,
    keepsDamaged: false,
    isClaimedByOthers: false,
    hasOwnClaim: false,
  };
  const cases: [Partial<PackFacts>, ReturnType<typeof fateOfPack>][] = [
    [{}, "delete"],
    [{ liveBytes: bytes / 2 - 1 }, "delete"],
    [{ liveBytes: bytes / 2 }, "keep"],
    [{ bytes: SMALL_PACK_BYTES - 1, liveBytes: SMALL_PACK_BYTES - 1 }, "delete"],
    [{ bytes: SMALL_PACK_BYTES, liveBytes: SMALL_PACK_BYTES }, "keep"],
    [{ hasUnreadableList: true }, "keep"],
    [{ isDamaged: true, liveBytes: bytes }, "delete"],
    [{ isDamaged: true, keepsDamaged: true }, "delete"],
    [{ isDamaged: true, hasUnreadableList: true }, "delete"],
    [{ isDamaged: true, hasUnreadableList: true, keepsDamaged: true }, "keep"],
    [{ hasOwnClaim: true }, "delete"],
    [{ isClaimedByOthers: true }, "keep"],
    [{ isClaimedByOthers: true, isDamaged: true }, "keep"],
    [{ isClaimedByOthers: true, hasOwnClaim: true }, "release"],
    [{ isClaimedByOthers: true, hasOwnClaim: true, liveBytes: bytes }, "keep"],
  ];
  for (const [facts, fate] of cases) {
    assert.equal(fateOfPack({ ...unused, ...facts }), fate, JSON.stringify(facts));
  }
});
