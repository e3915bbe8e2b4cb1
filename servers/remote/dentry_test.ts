import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { Tree } from "../../9p/mod.ts";
import { mem } from "../mem/mod.ts";
import { Link } from "./link.ts";
import { Dentries } from "./dentry.ts";

Deno.test("an idle place does not keep a connection that has ended, and is found again on the next", async () => {
  await using there = await served(mem());
  await using tree = await Tree.dial(there.address);
  await tree.writeFile("/file", "text");
  await using link = new Link(there.address, {});
  const connection = await link.first(new AbortController().signal);
  const dentries = new Dentries(link, connection.root.qid);
  const root = await dentries.bound(dentries.root);
  const dentry = dentries.arrived(dentries.root, "file", await root.file.walk(["file"]), root);

  await connection.client[Symbol.asyncDispose]();
  await connection.client.ended;
  assert.ok(dentry.bound === undefined, "it still has its fid");
  assert.ok((await dentries.bound(dentry, undefined, 60_000)).life !== connection);
});
