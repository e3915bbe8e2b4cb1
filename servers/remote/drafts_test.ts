import assert from "node:assert/strict";
import { NineError, O } from "../../9p/mod.ts";
import { Drafts } from "./drafts.ts";

/** `answers` are the server's, in turn, to the question whether it stores a file only at its close. */
function draftsWith(...answers) {
  const by = () => {
    const answer = answers.shift();
    return answer === "yes" ? Promise.resolve() : Promise.reject(new NineError(answer, "No"));
  };
  return new Drafts({ link: { name: "beta" }, by });
}

const DIR = {};
const opened = (flags = O.WRONLY, version = 0) => ({
  flags,
  file: { qid: { version } },
  place: { parent: DIR },
});

Deno.test("a draft that is lost with its connection fails its close, unless an fsync has stored it", async () => {
  const drafts = draftsWith("yes");
  const handle = opened();
  drafts.changed(handle);
  await assert.rejects(drafts.checkNotLost(handle), { code: "EIO" });
  drafts.synced(handle);
  await drafts.checkNotLost(handle);
  drafts.changed(handle);
  await assert.rejects(drafts.checkNotLost(handle), { code: "EIO" });
});

Deno.test("a reader, a plain file and a control file lose nothing with their connection", async () => {
  for (
    const [answer, handle] of [["yes", opened(O.RDONLY)], ["yes", opened(O.WRONLY, 1)], ["ENODATA", opened()]]
  ) {
    const drafts = draftsWith(answer);
    drafts.changed(handle);
    assert.ok(!await drafts.has(handle));
  }
});

Deno.test("a file counts as a draft while its server cannot be asked, and the next one asks again", async () => {
  const drafts = draftsWith("ENOTCONN", "ENODATA");
  for (const isDraft of [true, false]) {
    const handle = opened();
    drafts.changed(handle);
    assert.equal(await drafts.has(handle), isDraft);
  }
});
