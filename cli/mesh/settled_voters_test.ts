import assert from "node:assert/strict";
import type { VotersStatus } from "../../mesh/consensus/agreed/mod.ts";
import { settledVoters } from "./settled_voters.ts";

const WELL: VotersStatus = { era: 0, height: 1, voters: [], quorum: 1, tolerates: { away: 0, lying: 0 } };
const LOST: VotersStatus = { ...WELL, trouble: "Nothing becomes final" };
const noWait = () => Promise.resolve();

Deno.test("after a change of the voters, only lasting trouble is reported", async () => {
  const answers = [LOST, LOST, WELL];
  assert.equal(await settledVoters(() => Promise.resolve(answers.shift()!), noWait), WELL);
  assert.equal(await settledVoters(() => Promise.resolve(LOST), noWait), LOST);
});
