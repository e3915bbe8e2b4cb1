import assert from "node:assert/strict";
import type { VolumeStatus } from "../mesh/mod.ts";
import { staleVolumes } from "./stale_volumes.ts";

function warningsFor(copy: object, lastHolder?: string): string[] {
  const volume = {
    name: "data",
    here: { state: "whole", copies: [{ node: "beta", state: "differs", ...copy }] },
  };
  return staleVolumes({ volumes: [volume as unknown as VolumeStatus] }, lastHolder);
}

Deno.test("staleVolumes names the nodes whose changes may not have arrived", () => {
  const warned = ["The volume data may lack changes of beta"];
  for (const copy of [{ behind: -1 }, { unsent: { files: 1 } }, { state: "away" }, { state: "failed" }]) {
    assert.deepEqual(warningsFor(copy), warned);
    assert.deepEqual(warningsFor(copy, "gamma"), []);
  }
  const left = { state: "away", wasComplete: true };
  for (const copy of [{ state: "equal" }, { behind: 1 }, left]) assert.deepEqual(warningsFor(copy), []);
  assert.deepEqual(warningsFor(left, "beta"), warned);
});
