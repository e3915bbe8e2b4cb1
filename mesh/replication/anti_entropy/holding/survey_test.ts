import assert from "node:assert/strict";
import { ConnectedPeers } from "../connected_peers.ts";
import { Survey, type SurveyOptions } from "./survey.ts";

Deno.test("a passive survey dials no holder", async () => {
  const dialled: string[] = [];
  const holders = {
    sources: () => ["nas"],
    dials: { waitedMs: () => 0 },
    reach: (key: string) => dialled.push(key),
  };
  const store = { folder: "/nonexistent", index: { heads: () => "" }, cache: { isBounded: false } };
  const survey = new Survey({ store, met: new ConnectedPeers(), holders } as unknown as SurveyOptions);
  survey.own.count = () => Promise.resolve();
  await survey.run(true);
  assert.equal(dialled.length, 0);
  await survey.run();
  assert.deepEqual(dialled, ["nas"]);
});
