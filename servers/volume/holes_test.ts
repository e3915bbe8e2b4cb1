import assert from "node:assert/strict";
import { O, seekXattr, type Whence } from "../../9p/mod.ts";
import { call, type Dentry, file, now, type Server, walk, withVolume } from "./testing/fixture.ts";

const MIB = 1024 * 1024;

/** The offsets at which data and holes begin, alternately. */
function edges(server: Server, node: Dentry): number[] {
  const seek = (whence: Whence, offset: number) =>
    Number(new TextDecoder().decode(now(server.getxattr(node, seekXattr(whence, offset), call))));
  const found: number[] = [];
  for (let at = seek("data", 0); !Number.isNaN(at); at = seek("data", found.at(-1)!)) {
    found.push(at, seek("hole", at));
  }
  return found;
}

Deno.test("volume: holes are found in the log, in a version, and in a version that was written to and cut", async () => {
  const write = (server: Server, node: Dentry, offset: number) => {
    const handle = now(server.open(node, O.WRONLY, call));
    now(server.write(node, handle, offset, new Uint8Array(100).fill(1), call));
    now(server.close(node, handle, call));
  };
  await withVolume(async (server, root) => {
    const { node, handle } = await server.create(root, "f", file, O.WRONLY, call);
    await server.close(node, handle, call);
    for (const offset of [MIB, MIB + 100, 3 * MIB]) write(server, node, offset);
    now(server.setattr(node, { size: 9 * MIB }, undefined, call));
    assert.deepEqual(edges(server, node), [MIB, MIB + 200, 3 * MIB, 3 * MIB + 100]);
  }, (server, root) => {
    const node = walk(server, root, "f");
    assert.deepEqual(edges(server, node), [MIB, MIB + 200, 3 * MIB, 3 * MIB + 100]);
    now(server.setattr(node, { size: 3 * MIB + 50 }, undefined, call));
    for (const offset of [MIB - 100, MIB + 150, 5 * MIB]) write(server, node, offset);
    assert.deepEqual(edges(server, node), [
      MIB - 100,
      MIB + 250,
      3 * MIB,
      3 * MIB + 50,
      5 * MIB,
      5 * MIB + 100,
    ]);
  });
});
