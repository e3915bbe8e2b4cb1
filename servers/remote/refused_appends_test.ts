import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { Client, dial, type FileServer, NineError, O, Tree } from "../../9p/mod.ts";
import { mem } from "../mem/mod.ts";
import { remote } from "./mod.ts";

for (const refusesAll of [true, false]) {
  Deno.test(
    refusesAll
      ? "appends reach a server that refuses O_APPEND, as p9ufs does"
      : "an append that fails otherwise is not repeated",
    async () => {
      const files = mem() as FileServer;
      await using behind = await served({
        ...files,
        getattr: async (node, handle, call) => ({ ...await files.getattr(node, handle, call), ctimeNsec: 1 }),
        write(node, handle, offset, data, call) {
          if ((handle as { append: boolean }).append && (refusesAll || data.length > 0)) {
            throw new NineError("EIO", "Failed");
          }
          return files.write!(node, handle, offset, data, call);
        },
      } as FileServer);
      await using through = remote(await Client.start(await dial(behind.address)));
      await using near = await served(through.server);
      await using tree = await Tree.dial(near.address);
      await tree.writeFile("/log", "a");
      await using file = await tree.open("/log", O.WRONLY | O.APPEND);
      await Promise.allSettled([1, 2, 3].map(() => file.write(0, new TextEncoder().encode("b"))));
      assert.equal(await tree.readText("/log"), refusesAll ? "abbb" : "a");
    },
  );
}

Deno.test("an append to an open file that its server has given up is not sent through another", async () => {
  const files = mem() as FileServer;
  let lost: unknown;
  await using behind = await served({
    ...files,
    getattr: async (node, handle, call) => ({ ...await files.getattr(node, handle, call), ctimeNsec: 1 }),
    write(node, handle, offset, data, call) {
      // A node does this to a file whose lock it has lost.
      if ((handle as { append: boolean }).append && (lost ??= handle) === handle) {
        throw new NineError("EIO", "Open it again");
      }
      return files.write!(node, handle, offset, data, call);
    },
  } as FileServer);
  await using through = remote(await Client.start(await dial(behind.address)));
  await using near = await served(through.server);
  await using tree = await Tree.dial(near.address);
  await tree.writeFile("/log", "a");
  await using file = await tree.open("/log", O.WRONLY | O.APPEND);
  await assert.rejects(file.write(0, new TextEncoder().encode("b")), { code: "EIO" });
  assert.equal(await tree.readText("/log"), "a");
});
