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

Deno.test("a rename that may replace nothing fails if another client takes the name just before it", async () => {
  await using behind = await served(mem() as FileServer);
  await using other = await Tree.dial(behind.address);
  const { client } = await Tree.dial(behind.address);
  const rpc = client.rpc.bind(client);
  client.rpc = async (name, body, signal) => {
    if (name === "Trename" && body.name === "taken") await other.writeFile("/taken", "theirs");
    return await rpc(name, body, signal);
  };
  await using through = remote(client);
  await using front = await served(through.server);
  await using here = await Tree.dial(front.address);
  await here.writeFile("/a", "mine");
  await assert.rejects(here.renameToFreeName("/a", "/taken"), { code: "EEXIST" });
  assert.equal(await other.readText("/taken"), "theirs");
  await here.renameToFreeName("/a", "/free");
  assert.equal(await other.readText("/free"), "mine");
});

Deno.test("a server that cannot refuse to replace is asked for the name first", async () => {
  await using behind = await served(mem() as FileServer);
  const { client } = await Tree.dial(behind.address);
  const rpc = client.rpc.bind(client);
  client.rpc = (name, body, signal) =>
    rpc(name, name === "Txattrwalk" ? { ...body, name: "user.unknown" } : body, signal);
  await using through = remote(client);
  await using front = await served(through.server);
  await using here = await Tree.dial(front.address);
  for (const name of ["/a", "/b"]) await here.writeFile(name, name);
  await assert.rejects(here.renameToFreeName("/a", "/b"), { code: "EEXIST" });
  await here.renameToFreeName("/a", "/c");
  assert.deepEqual([await here.readText("/b"), await here.readText("/c")], ["/b", "/a"]);
});
