import assert from "node:assert/strict";
import { type ApiDocument, methodsOf } from "../../faces/api/events/rpc_methods.ts";
import { pause } from "../../lib/async/pause.ts";
import { expect, get } from "./requests.ts";
import { HttpRig } from "./rig.ts";

type Json = ReturnType<typeof JSON.parse>;

/** A client that keeps all messages. */
async function connect(rig: HttpRig, route: string, token = rig.token) {
  const headers = { authorization: `Bearer ${token}` };
  const socket = new WebSocket(`ws://127.0.0.1:${rig.port}/api/v1/${route}`, { headers });
  const messages: Json[] = [];
  socket.onmessage = ({ data }) => messages.push(JSON.parse(data));
  const closed = new Promise<number>((resolve) => socket.onclose = ({ code }) => resolve(code));
  await new Promise((resolve, reject) => [socket.onopen, socket.onerror] = [resolve, reject]);
  async function next(fits: (message: Json) => boolean): Promise<Json> {
    for (const endMs = Date.now() + 60_000; Date.now() < endMs; await pause(5)) {
      if (messages.some(fits)) return messages.splice(messages.findIndex(fits), 1)[0];
    }
    assert.fail(`No such message among ${JSON.stringify(messages)}`);
  }
  let lastId = 0;
  function call(method: string, params?: unknown): Promise<Json> {
    const id = ++lastId;
    socket.send(JSON.stringify({ jsonrpc: "2.0", id, method, params }));
    return next((message) => message.jsonrpc && message.id === id);
  }
  return {
    socket,
    next,
    call,
    closed,
    [Symbol.asyncDispose]: async () => void [socket.close(), await closed],
  };
}

Deno.test("JSON-RPC", async (t) => {
  await using rig = await HttpRig.start();
  await using rpc = await connect(rig, "rpc");

  await t.step("every operation is a method, and no two of its parameters have one name", async () => {
    const document: ApiDocument = JSON.parse(await expect(200, rig.fetch("/api/openapi.json")));
    const ids = Object.values(document.paths).flatMap((item) =>
      Object.values(item).map((one) => one.operationId)
    );
    const { result } = await rpc.call("rpc.discover");
    const missing = ids.filter((id) => !result.methods.some(({ name }: Json) => name === id));
    assert.deepEqual(missing.filter((id) => !id.endsWith("Upload")).sort(), [
      "getSession",
      "rpc",
      "signIn",
      "signOut",
    ]);
    for (const { name, parameters } of methodsOf(document)) {
      assert.equal(new Set(parameters.map(({ name }) => name)).size, parameters.length, name);
    }
  });

  await t.step("calls write, read, change, search and remove, with events between them", async () => {
    assert.equal((await rpc.call("events")).result, null);
    const path = "/data/a #%ä/b.txt";
    const { result: { etag } } = await rpc.call("writeFile", { path, text: "buy stamps", parents: true });
    assert.equal(await get(rig, `/data/${encodeURIComponent("a #%ä")}/b.txt`), "buy stamps");
    await rpc.next(({ method, params }) => method === "event" && params.path === path);
    const { result: read } = await rpc.call("readFile", { path, Range: "bytes=4-" });
    assert.deepEqual([atob(read.base64), read.etag], ["stamps", etag]);
    assert.equal((await rpc.call("changeAttributes", { path, mode: 0o600 })).result.mode, 0o600);
    const { error } = await rpc.call("writeFile", { path, text: "", "If-Match": '"old"' });
    assert.deepEqual([error.code, error.data], [412, { code: "ESTALE" }]);
    let found;
    do found = (await rpc.call("searchContents", { words: "stamps" })).result; while (!found.complete);
    assert.equal(found.hits[0].path, path);
    assert.equal((await rpc.call("removeFile", { path })).result, null);
  });

  await t.step("large contents arrive whole, up to a limit", async () => {
    const bytes = Uint8Array.from({ length: 1_500_000 }, (_, i) => i % 251);
    await rpc.call("writeFile", { path: "/data/large", base64: bytes.toBase64() });
    assert.ok((await rpc.call("readFile", { path: "/data/large" })).result.base64 === bytes.toBase64());
    await expect(
      200,
      rig.fetch("/api/v1/files/data/large", { method: "PUT", body: new Uint8Array(5_000_000) }),
    );
    assert.equal((await rpc.call("readFile", { path: "/data/large" })).error.code, 413);
  });

  await t.step("bad calls get the specification's codes", async () => {
    const bad: [string, unknown][] = [
      ["stat", {}],
      ["stat", { path: "relative" }],
      ["stat", { path: "/data", pth: 1 }],
      ["stat", ["/data"]],
      ["readFile", { path: "/data/../ctl" }],
      ["writeFile", { path: "/data/large" }],
      ["writeFile", { path: "/data/large", base64: "%" }],
      ["makeDirectory", { path: 7 }],
    ];
    for (const call of bad) assert.equal((await rpc.call(...call)).error?.code, -32602, JSON.stringify(call));
    assert.equal((await rpc.call("constructor")).error.code, -32601);
    for (const [text, code] of [["{", -32700], ["[]", -32600], ["null", -32600]] as const) {
      rpc.socket.send(text);
      assert.equal((await rpc.next(({ id }) => id === null)).error.code, code);
    }
    const stat = { jsonrpc: "2.0", method: "stat", params: { path: "/data" } };
    rpc.socket.send(JSON.stringify([stat, { ...stat, id: "x" }, 1]));
    assert.deepEqual((await rpc.next(Array.isArray)).map(({ id }: Json) => id), ["x", null]);
  });

  await t.step("the socket of events answers too, within its token's scopes and life", async () => {
    const token = await rig.newToken({ scopes: ["/data:read"] });
    await using events = await connect(rig, "events", token);
    await events.next(({ event }) => event === "ready");
    assert.equal((await events.call("stat", { path: "/data" })).result.type, "directory");
    assert.equal((await events.call("removeFile", { path: "/data/large" })).error.code, 403);
    await rig.tokens.revoke(token.slice(5, 17));
    events.socket.send('{"jsonrpc": "2.0", "id": 9, "method": "status"}');
    assert.equal(await events.closed, 1008);
    await expect(400, rig.fetch("/api/v1/rpc"));
  });
});
