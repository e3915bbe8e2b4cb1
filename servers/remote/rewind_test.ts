import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { type FileServer, then, Tree, type U64 } from "../../9p/mod.ts";
import { mem } from "../mem/mod.ts";
import { remote } from "./mod.ts";

for (const dialect of ["9P2000", "9P2000.L"] as const) {
  Deno.test(`remote lists an open directory again where a server of ${dialect} does not rewind it`, async () => {
    const inner = mem() as FileServer;
    const positions = new Map<unknown, U64>();
    const forwardOnly: FileServer = {
      ...inner,
      open: (node, flags, call) => then(inner.open!(node, flags, call), (handle) => ({ handle })),
      close() {},
      list: (dir, handle, _cookie, max, withAttr, call) =>
        then(inner.list!(dir, undefined, positions.get(handle) ?? 0, max, withAttr, call), (entries) => {
          if (entries.length > 0) positions.set(handle, entries.at(-1)!.cookie);
          return entries;
        }),
    };
    await using behind = await served(forwardOnly);
    await using there = await Tree.dial(behind.address);
    await using through = remote(behind.address, { dialects: [dialect] });
    await using front = await served(through.server);
    await using here = await Tree.dial(front.address);
    for (const name of ["/a", "/b"]) await there.mkdir(name);

    await using dir = await here.open("/");
    const names = async () => (await Array.fromAsync(dir.list())).map(({ name }) => name);
    assert.deepEqual([await names(), await names()], [["a", "b"], ["a", "b"]]);
    for (const name of ["/a", "/b"]) await there.remove(name);
    assert.deepEqual(await names(), []);
  });
}
