/** A WebDAV lock binds the node's other clients. */
import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { Tokens } from "../../faces/access/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { liveNode } from "../../services/testing/live_node.ts";
import { freePort } from "../../tools/test/free_port.ts";
import type { HttpRig } from "../http/rig.ts";
import { lux9 } from "../support/lux9_command.ts";
import { eventually } from "../support/slowness.ts";
import { DavClient } from "./client.ts";

const NAMED = /locked over WebDAV by \S+ \(\\?"office\\?"\) until \d{4}-\d\d-\d\dT[\d:]{8}Z/;
const REFUSED = { code: "ETXTBSY", message: NAMED };
const utf8 = new TextEncoder();

Deno.test("a WebDAV lock binds other clients", async (t) => {
  const port = freePort();
  const yaml = `mounts: [{at: /data, volume: data}]\nhttp: ["127.0.0.1:${port}"]`;
  await using node = await liveNode(yaml);
  const { client, read, write } = node;
  const tokens = new Tokens(httpFolder(node.home));
  const { text: token } = await tokens.create({ kind: "token", name: "office" });
  const request = (path: string, init: RequestInit) =>
    fetch(`http://127.0.0.1:${port}${path}`, {
      ...init,
      headers: { authorization: `Bearer ${token}`, ...init.headers },
    });
  const word = new DavClient({ fetch: request } as HttpRig, token);
  await client.mkdir("/data/work");
  await write("/data/work/plan", "first");
  await write("/data/other", "other");
  await write("/ctl", "snapshot create data early");
  await client.symlink("work", "/data/link");
  let lock = await word.lock(200, "/data/work/plan");

  await t.step("put is refused, with the holder and the end", async () => {
    const { code, err } = await lux9("put", `${node.home}/a/name`, "/data/work/plan", "--home", node.home);
    assert.notEqual(code, 0);
    assert.match(err, NAMED);
  });

  await t.step("so is each other way to change its contents or its name", async () => {
    await assert.rejects(client.remove("/data/work/plan"), REFUSED);
    await assert.rejects(client.rename("/data/other", "/data/work/plan"), REFUSED);
    await assert.rejects(client.rename("/data/work", "/data/moved"), REFUSED);
    await assert.rejects(client.setattr("/data/work/plan", { size: 0 }), REFUSED);
    await assert.rejects(write("/ctl", "snapshot restore data early before work"), REFUSED);
    await using file = await client.open("/data/work/plan", O.RDWR);
    await assert.rejects(file.write(0, utf8.encode("x")), REFUSED);
  });

  await t.step("the API and MCP are refused, also with the holder's token", async () => {
    const put = await request("/api/v1/files/data/work/plan", { method: "PUT", body: "lost" });
    assert.equal(put.status, 423);
    assert.match(await put.text(), NAMED);
    const call = (method: string, params: object, session?: string) =>
      request("/mcp", {
        method: "POST",
        headers: {
          "content-type": "application/json",
          accept: "application/json, text/event-stream",
          ...session && { "mcp-session-id": session },
        },
        body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
      });
    const clientInfo = { name: "test", version: "1" };
    const opened = await call("initialize", { protocolVersion: "2025-06-18", capabilities: {}, clientInfo });
    await opened.text();
    const tool = { name: "write", arguments: { path: "/data/work/plan", content: "lost" } };
    assert.match(await (await call("tools/call", tool, opened.headers.get("mcp-session-id")!)).text(), NAMED);
  });

  await t.step("the holder saves, and other work goes on", async () => {
    assert.equal(await read("/data/work/plan"), "first");
    await word.expect(204, "PUT /data/work/plan", lock, "saved");
    await write("/data/work/beside", "free");
    // mkdir -p and put -r go on after this error.
    await assert.rejects(client.mkdir("/data/work"), { code: "EEXIST" });
    await client.setattr("/data/work/plan", { mode: 0o600 });
    await write("/ctl", "snapshot restore data early before other");
  });

  await t.step("a hard link is no way round the lock, also after the holder's save", async () => {
    await client.link("/data/work/plan", "/data/twin");
    await assert.rejects(write("/data/twin", "lost"), REFUSED);
    await client.remove("/data/twin");
  });

  await t.step("a stored lock binds before any WebDAV request has come", async () => {
    await node.apply("mounts: [{at: /data, volume: data}]");
    await write("/data/work/plan", "free without a listener");
    await node.apply(yaml);
    await assert.rejects(write("/data/work/plan", "lost"), REFUSED);
    await word.expect(204, "UNLOCK /data/work/plan", lock);
    await write("/data/work/plan", "free");
  });

  await t.step("a folder's lock binds below it, also if it was taken through a link", async () => {
    lock = await word.lock(200, "/data/link");
    await assert.rejects(write("/data/work/plan", "lost"), REFUSED);
    await assert.rejects(client.mkdir("/data/work/new"), REFUSED);
    await word.expect(204, "UNLOCK /data/link", lock);
  });

  await t.step("a writer that began earlier finishes, and the holder's save fails", async () => {
    await using file = await client.open("/data/work/plan", O.WRONLY | O.TRUNC);
    lock = await word.lock(200, "/data/work/plan");
    await file.write(0, utf8.encode("slow put"));
    await eventually(
      async () => !(await word.expect(207, "PROPFIND /data/work/plan")).text.includes("activelock"),
    );
    await word.expect(412, "PUT /data/work/plan", lock, "lost");
    assert.equal(await read("/data/work/plan"), "slow put");
  });
});
