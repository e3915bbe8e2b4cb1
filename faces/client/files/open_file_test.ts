import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { served } from "../../../9p/client/testing/served.ts";
import { Tree } from "../../../9p/mod.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { OpenFile } from "./open_file.ts";

Deno.test("OpenFile: a download in short answers is whole, and reads each byte once", async () => {
  await using server = await served(mem());
  await using tree = await Tree.dial(server.address, { uname: "owner" });
  const contents = Uint8Array.from({ length: 1_200_000 }, (_, i) => i % 251);
  await tree.writeFile("/f", contents);
  const account = server.engine.accounts.of("owner");
  account.readBytesMax = 70_000;
  for (const end of [contents.length, Infinity]) {
    account.bytes = 0;
    const parts: Uint8Array[] = [];
    const stream = (await OpenFile.open(tree, "/f")).stream(5, end, { reuses: true });
    for await (const piece of stream) parts.push(piece.slice());
    assert.ok(Buffer.concat(parts).equals(contents.subarray(5)));
    assert.equal(account.bytes, contents.length - 5);
  }
});
