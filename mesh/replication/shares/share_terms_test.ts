import assert from "node:assert/strict";
import type { Member, Membership, SharedVolume } from "../../membership/mod.ts";
import { checkMaySubscribe } from "./share_terms.ts";

Deno.test("the private share of a removed node is to be handed over, since sharing a replica would make a second share", () => {
  const membership = { members: new Map([["a", { name: "alpha", removed: {} }]]) } as unknown as Membership;
  const self = { key: "b", name: "beta", role: "admin" } as Member;
  const shared = { name: "diary", sharer: "a", with: new Set() } as unknown as SharedVolume;
  assert.throws(() => checkMaySubscribe(membership, self, shared), /lux9 share diary --owner beta/);
});
