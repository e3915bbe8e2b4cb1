import assert from "node:assert/strict";
import type { RequestContext } from "../../9p/mod.ts";
import { twoMembers } from "../../mesh/runtime/testing/members.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import type { MeshVolumes } from "../../mesh/replication/shares/mod.ts";
import { lostOperations } from "./lost_operations.ts";

const CASES = [
  { name: "a lost unsubscribe is repeated", holdings: [false], isNoted: true, ended: ["notes"] },
  { name: "a subscription that was taken up again stays", holdings: [false, true], isNoted: true, ended: [] },
  { name: "other members' operations show no rollback", holdings: [], isNoted: false, ended: [] },
  {
    name: "a clone's operations show no rollback",
    holdings: [false],
    hasTwin: true,
    isNoted: false,
    ended: [],
  },
];

for (const { name, holdings, hasTwin, isNoted, ended } of CASES) {
  Deno.test(`lostOperations: ${name}`, async () => {
    const [alpha, kept] = twoMembers();
    alpha.write({ kind: "share", volume: "ab".repeat(16), name: "notes", isReadOnly: false });
    for (const message of alpha.tell()) kept.receive(message);
    const [share] = kept.membership.volumes.keys();
    const mesh = {
      kept,
      twins: new Set(hasTwin ? [kept.key] : []),
      settings: { copies: { [share]: { name: "notes", contents: "whole" } } },
    } as unknown as RunningMesh;
    const unsubscribed: string[] = [];
    const volumes = { unsubscribe: (name: string) => unsubscribed.push(name) } as unknown as MeshVolumes;
    lostOperations(mesh, volumes, {} as RequestContext, assert.ifError);

    for (const isHeld of holdings) kept.write({ kind: "copy", share, isHeld });
    assert.equal(mesh.settings.rolledBackMs, undefined);
    // The same operations, as if a peer had sent them.
    kept.added.emit([...kept.operations], false);
    await kept.close();
    assert.equal(mesh.settings.rolledBackMs !== undefined, isNoted);
    assert.deepEqual(unsubscribed, ended);
  });
}
