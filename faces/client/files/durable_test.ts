import assert from "node:assert/strict";
import { served } from "../../../9p/client/testing/served.ts";
import { folders } from "../../../9p/client/copy/testing/folders.ts";
import { type FileServer, NineError, Tree } from "../../../9p/mod.ts";
import { Files } from "./files.ts";

Deno.test("an upload, copy or move is synced under its final name before the reply, and a failed sync is an error", async () => {
  await using both = await folders();
  const inner = both.ns.server as FileServer;
  const synced: string[] = [];
  let isFailing = false;
  await using service = await served({
    ...inner,
    async fsync(node, ...rest) {
      await inner.fsync!(node, ...rest);
      if (isFailing) throw new NineError("EIO", "The disk has failed");
      synced.push(both.ns.path(node as Parameters<typeof both.ns.path>[0]));
    },
  });
  await using tree = await Tree.dial(service.address, { uname: "owner" });
  const files = new Files(tree);
  const bytes = new Uint8Array(5);
  const cases: [() => Promise<unknown>, string[]][] = [
    [() => files.write("/top/sub/new", bytes, { mode: 0o444 }), ["/top/sub", "/top/sub/new"]],
    [() => files.copy("/top/sub/new", "/top/sub/copy"), ["/top/sub", "/top/sub/copy"]],
    [() => files.move("/top/sub/copy", "/top/moved"), ["/top"]],
  ];
  for (const [act, expected] of cases) {
    await act();
    assert.deepEqual(synced.splice(0).sort(), expected);
  }
  isFailing = true;
  await assert.rejects(files.write("/top/sub/lost", bytes), { code: "EIO" });
});
