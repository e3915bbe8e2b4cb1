import assert from "node:assert/strict";
import type { StoredMembership } from "../../runtime/mod.ts";
import type { Agreement } from "./agreement.ts";
import { votersStatus } from "./voters.ts";

Deno.test("votersStatus: a removed node does not advise a reset for the voters that it cannot reach", () => {
  const ledger = { voters: [{ member: "a" }], nameOf: () => "alpha" };
  const final = { era: { number: 0 }, height: 1, ledger };
  const replica = { final, hasEra: true, votersLostForGood: [], reaches: () => false };
  const troubleOf = (self: object) =>
    votersStatus(
      { replica } as unknown as Agreement,
      { key: "b", self, members: [], membership: { members: new Map() } } as unknown as StoredMembership,
    ).trouble!;
  assert.match(troubleOf({}), /missing: alpha.*--reset/);
  assert.match(troubleOf({ removed: { by: "a" } }), /^This node is removed from the mesh/);
});
