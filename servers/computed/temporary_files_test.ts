import assert from "node:assert/strict";
import { type FileServer, NineError, O, type RequestContext } from "../../9p/mod.ts";
import { withTemporaryFiles } from "./temporary_files.ts";

Deno.test("a temporary file with a failed write replaces no view until it is emptied", async () => {
  let saves = 0;
  const views = {
    qid: () => ({ path: 1 }),
    name: () => "view",
    walk: (_dir: object, name: string) =>
      name === "view" ? {} : Promise.reject(new NineError("ENOENT", name)),
    open() {},
    close: () => saves++,
  } as unknown as FileServer<object, unknown>;
  const text = {
    size: 0,
    read: () => 0,
    truncate() {},
    write() {
      throw new NineError("ENOSPC", "The disk is full");
    },
  };
  const server = withTemporaryFiles<object>(views, {
    drafts: () => Promise.resolve({ temporary: () => text, discard: () => Promise.resolve() }),
    contentsOf: () => "views",
    changedMs: () => Promise.resolve(0),
    newNode: () => ({}),
  });
  const call = { user: { name: "ann" } } as RequestContext;
  const what = { mode: 0o600, uid: "ann", gid: "ann" };
  const { node, handle } = await server.create!({}, "view.tmp", what, O.WRONLY, call);
  const rename = async () => await server.rename!(node, {}, "view", false, call);
  assert.throws(() => server.write!(node, handle, 0, new Uint8Array(1), call), { code: "ENOSPC" });
  await assert.rejects(rename, { code: "EIO" });
  await server.open!(node, O.WRONLY | O.TRUNC, call);
  await rename();
  assert.equal(saves, 1);
});
