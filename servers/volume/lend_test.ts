import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { noise } from "../../tests/support/noise.ts";
import { call, file, now, walk, withVolume } from "./testing/fixture.ts";

const BYTES = 256 * 1024;

Deno.test("volume: the stored bytes of a file are not lent once it has been overwritten in place", async () => {
  await withVolume(async (server, root) => {
    const { node, handle } = await server.create(root, "f", file, O.WRONLY, call);
    await server.write(node, handle, 0, noise(BYTES, 1), call);
    await server.close(node, handle, call);
  }, (server, root) => {
    const node = walk(server, root, "f");
    const handle = now(server.open(node, O.RDWR, call));
    now(server.read(node, handle, 0, new Uint8Array(BYTES), call));
    assert.equal(server.lend(node, handle, 0, BYTES, call)?.bytes, BYTES);
    now(server.write(node, handle, 100, Uint8Array.of(1, 2, 3), call));
    assert.equal(server.lend(node, handle, 0, BYTES, call), undefined);
    now(server.close(node, handle, call));
  });
});
