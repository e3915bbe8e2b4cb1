import assert from "node:assert/strict";
import { NineError } from "../../../9p/mod.ts";
import { creationOf, handOver } from "./creation.ts";

const OWNER = 1000;
const MODE = 0o6755;

/** The owners and modes that a new file has in turn. Its server gives it to the mount's owner. */
async function statesOfNewFile(uid, refusal?) {
  const states = [];
  const setattr = (_node, change) => {
    if (refusal && change.uid) throw new NineError(refusal, "No chown");
    states.push({ ...states.at(-1), ...change });
  };
  const fs = {
    owners: { own: { uid: OWNER }, principals: { user: Number, group: Number } },
    server: { setattr },
  };
  const request = { header: { uid, gid: 5 } };
  states.push({ uid: OWNER, mode: creationOf(fs, request, MODE).mode });
  await handOver(fs, request, {}, MODE);
  return states;
}

Deno.test("another user's new file becomes theirs, and is never setuid for the mount's owner", async () => {
  const first = { uid: OWNER, mode: 0o755 };
  assert.deepEqual(await statesOfNewFile(1001), [
    first,
    { uid: 1001, mode: 0o755 },
    { uid: 1001, mode: MODE },
  ]);
  assert.deepEqual(await statesOfNewFile(1001, "EPERM"), [first]);
  await assert.rejects(statesOfNewFile(1001, "EIO"), { code: "EIO" });
});

Deno.test("the new files of the mount's owner and of root get their mode at once", async () => {
  for (const uid of [OWNER, 0]) assert.deepEqual(await statesOfNewFile(uid), [{ uid: OWNER, mode: MODE }]);
});
