import assert from "node:assert/strict";
import { NineError } from "../../../../os/mod.ts";
import { mem } from "../../../../servers/mem/mod.ts";
import { Tree } from "../../../client/mod.ts";
import { served } from "../../../client/testing/served.ts";
import { STORED_PATH_MIN } from "../../../looks_computed.ts";
import { O } from "../../../qid.ts";
import type { FileServer } from "../../file_server.ts";

Deno.test("a writer looks its name up again if only the open finds that the file has gone", async () => {
  const inner = mem() as FileServer<object>;
  const server: FileServer<object> = {
    ...inner,
    qid: (node) => ({
      ...inner.qid(node),
      version: 1,
      path: STORED_PATH_MIN + Number(inner.qid(node).path) % 1000,
    }),
    // As below /n, where a cache answers the walk, and the other node answers the open.
    open: () => Promise.reject(new NineError("ENOENT", "It has just been removed")),
  };
  await using node = await served(server);
  await using owner = await Tree.dial(node.address);
  await (await owner.root.create("file", { mode: 0o644 }, O.WRONLY)).close();
  await using tree = await Tree.dial(node.address, { dialects: ["9P2000"], msize: 8192 });
  for (const flags of [O.WRONLY, O.WRONLY | O.TRUNC]) {
    await using file = await tree.walk("/file");
    await assert.rejects(file.open(flags), { code: "ESTALE" });
  }
});
