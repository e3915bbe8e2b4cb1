import assert from "node:assert/strict";
import { ConnectedPeers } from "../connected_peers.ts";
import type { Holding } from "../wire/peer_frames.ts";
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

Deno.test("a replica is given up only for a peer that has its latest changes and all contents", async () => {
  const HEADS = "after the last change";
  const OWN: Holding = { has: HEADS, hasAll: true, contents: "whole", unsent: { files: 0, bytes: 0 } };

  async function isGivenUp(peer: Partial<Holding>, own: Partial<Holding> = {}): Promise<boolean> {
    const store = {
      folder: "/nonexistent",
      index: { heads: () => HEADS, applied: 1 },
      log: { last: 1 },
      thin: { isOn: false },
      lag() {},
    };
    const questions = { askAnew: () => Promise.resolve({ ...OWN, ...peer }) };
    const survey = new Survey({
      store,
      met: { find: () => ({ connections: [{ questions }] }) },
      holders: { sources: () => ["nas"], reach() {} },
      isDamaged: () => false,
      isDenied: () => false,
    } as unknown as SurveyOptions);
    survey.own.now = () => ({ ...OWN, ...own });
    let isDropped = false;
    const isKept = await survey.ifKeptElsewhere(() => {
      isDropped = true;
      return Promise.resolve();
    });
    assert.equal(isKept, isDropped);
    return isDropped;
  }

  assert.equal(await isGivenUp({}), true);
  assert.equal(await isGivenUp({ has: "before the last change" }), false, "the peer lacks a change");
  assert.equal(await isGivenUp({ hasAll: false }), false, "the peer lacks contents");
  assert.equal(
    await isGivenUp({}, { unsent: { files: 1, bytes: 5 } }),
    false,
    "a file is still being written",
  );
});
