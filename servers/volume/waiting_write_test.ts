import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { call, file, get, withVolume } from "./testing/fixture.ts";

Deno.test("volume: a write that has to wait stores its own bytes, although the connection reuses their buffer", async () => {
  await withVolume(async (server, root, store) => {
    const { node, handle } = await server.create(root, "f", file, O.WRONLY, call);
    const caughtUp = Promise.withResolvers<void>();
    store.behind = () => caughtUp.promise;
    const buffer = new TextEncoder().encode("ours");
    const writing = server.write(node, handle, 0, buffer, call);
    buffer.fill(0x78);
    delete store.behind;
    caughtUp.resolve();
    assert.equal(await writing, 4);
    await server.close(node, handle, call);
    assert.equal(get(server, node), "ours");
  });
});
