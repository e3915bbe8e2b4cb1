import assert from "node:assert/strict";
import type { MeshStatus } from "../mesh/mod.ts";
import type { VaultRow } from "../vaults/mod.ts";
import { type Facts, overviewOf } from "./overview_of.ts";

function vault(row: Partial<VaultRow> = {}): Partial<Facts> {
  return {
    vaults: [{
      volume: "data",
      vault: "/usb",
      state: "current",
      hasChanges: false,
      time: "2026-01-01T00:00:00Z",
      ...row,
    }],
  };
}

function copy(status: object = {}): Partial<Facts> {
  const here = { state: "whole", copies: [{ node: "beta", state: "equal", ...status }] };
  const [members, volumes] = [[{ name: "beta", way: "direct" }], [{ name: "data", holders: ["beta"], here }]];
  return { mesh: { state: "running", members, volumes } as unknown as MeshStatus };
}

Deno.test("overviewOf: all is safe only if each stage has confirmed it", () => {
  const judged = (change: Partial<Facts>) => overviewOf({ failures: [], ...vault(), ...copy(), ...change });
  assert.equal(judged({}).verdict, "All is in sync and backed up");
  const changes = {
    ok: [{ vaults: [] }, { vaults: [], mesh: undefined }],
    unknown: [
      vault({ gaps: [{ stage: "folder", state: "held" }] }),

      { isOutdated: true },
      copy({ state: "away" }),
      copy({ state: "unchecked" }),
      copy({ hasUnknownFolders: true }),
    ],
    working: [copy({ state: "differs" }), vault({ hasChanges: true }), vault({ time: undefined })],
    attention: [
      { volumes: ["unreadable"] },
      copy({ state: "failed" }),
      vault({ state: "away", hasChanges: true }),
    ],
  };
  for (const [level, all] of Object.entries(changes)) {
    for (const change of all) {
      assert.equal(judged(change).level, level, JSON.stringify(change));
      assert.doesNotMatch(judged(change).verdict, /and backed up/);
    }
  }
});
