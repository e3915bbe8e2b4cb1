import assert from "node:assert/strict";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { connect, document, files, folder, O, type RequestContext } from "../mod.ts";

/** Rejects when the flush of this call has arrived. */
const flushOf = ({ signal }: RequestContext) => orAborted(new Promise(() => {}), signal);

Deno.test("files: a read that has run is returned despite a time-out", async () => {
  const timeout = new AbortController();
  async function ticket(): Promise<string> {
    timeout.abort();
    await tree.stat("/");
    return "1";
  }
  await using tree = await connect(files({ ticket }));
  assert.equal(await tree.readText("/ticket", undefined, timeout.signal), "1");
});

Deno.test("files: a write that is cancelled while it runs has an unknown outcome", async () => {
  const timeout = new AbortController();
  await using tree = await connect(
    files({ mail: { write: (_text, call) => (timeout.abort(), flushOf(call)) } }),
  );
  await assert.rejects(tree.writeFile("/mail", "text", undefined, timeout.signal), { code: "EIO" });
});

Deno.test("files: so has a cancelled save or removal, and the close does not save again", async () => {
  let timeout = new AbortController();
  let calls = 0;
  const change = (_: string, call: RequestContext) => (calls++, timeout.abort(), flushOf(call));
  await using tree = await connect(files(folder({ note: document({ write: change }) }, { remove: change })));
  const file = await tree.open("/note", O.WRONLY | O.TRUNC);
  await assert.rejects(file.fsync(false, timeout.signal), { code: "EIO" });
  await assert.rejects(file.close(), { code: "EIO" });
  timeout = new AbortController();
  await assert.rejects(tree.remove("/note", timeout.signal), { code: "EIO" });
  assert.equal(calls, 2);
});
