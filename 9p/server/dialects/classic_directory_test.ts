import assert from "node:assert/strict";
import { NineError } from "../../../os/mod.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { served } from "../../client/testing/served.ts";
import { Tree } from "../../client/mod.ts";
import { Qt } from "../../qid.ts";
import type { FileServer } from "../file_server.ts";

Deno.test("a 9P2000 listing shows what cannot be looked at with its type alone, and not what has gone", async () => {
  const inner = mem() as FileServer<object>;
  const server: FileServer<object> = {
    ...inner,
    walk(dir, name, call) {
      if (name === "locked") throw new NineError("EACCES", "Nobody may look at it");
      if (name === "gone") throw new NineError("ENOENT", "It has gone since it was listed");
      return inner.walk(dir, name, call);
    },
    // Without attributes, as most servers list.
    list: async (...args) => (await inner.list!(...args)).map(({ attr: _, ...entry }) => entry),
  };
  await using node = await served(server);
  await using owner = await Tree.dial(node.address);
  for (const name of ["file", "gone"]) await owner.writeFile(`/${name}`, new Uint8Array(3)).catch(() => {});
  await owner.mkdir("/locked");
  await using tree = await Tree.dial(node.address, { dialects: ["9P2000"] });
  const listed: [string, number | undefined][] = [];
  for await (const { name, qid, attr } of tree.list("/")) {
    listed.push([`${name} ${qid.type === Qt.DIR}`, attr?.size]);
  }
  assert.deepEqual(listed.sort(), [["file false", 3], ["locked true", 0]]);
});
