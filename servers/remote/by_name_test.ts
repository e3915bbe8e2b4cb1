import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { type FileServer, NineError, Tree } from "../../9p/mod.ts";
import { mem } from "../mem/mod.ts";
import { remote } from "./mod.ts";

Deno.test("remote renames and removes where a server lacks Trename and Tremove", async () => {
  await using behind = await served(mem() as FileServer);
  const { client } = await Tree.dial(behind.address);
  const rpc = client.rpc.bind(client);
  client.rpc = async (name, body, signal) => {
    if (name !== "Trename" && name !== "Tremove") return await rpc(name, body, signal);
    if (name === "Tremove") await rpc("Tclunk", body as { fid: number });
    throw new NineError("EOPNOTSUPP", name);
  };
  await using through = remote(client);
  await using front = await served(through.server);
  await using here = await Tree.dial(front.address);
  await here.mkdir("/dir");
  await here.writeFile("/a", "text");
  await here.rename("/a", "/dir/b");
  assert.equal(await here.readText("/dir/b"), "text");
  for (const path of ["/dir/b", "/dir"]) await here.remove(path);
  assert.deepEqual(await Array.fromAsync(here.list("/")), []);
});
