/** Tools, sessions and undo, by plain JSON-RPC. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Tree } from "../../9p/mod.ts";
import { processClaim } from "../../node/users/mod.ts";
import { HttpRig } from "../http/rig.ts";
import { mustRun } from "../interop/command.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { WASMTIME } from "../support/skip.ts";
import { LAUNCHER } from "../../os/mod.ts";

const request = (method: string, params: object, id = 1) => ({ jsonrpc: "2.0", id, method, params });

/** `call` returns the texts of a result, and throws a tool's error. */
async function startSession(rig: HttpRig, token = rig.token) {
  const json = request("initialize", {
    protocolVersion: "2025-06-18",
    capabilities: {},
    clientInfo: { name: "agent\x1b[2J", version: "1" },
  });
  const started = await rig.fetch("/mcp", { token, json });
  await started.body?.cancel();
  const id = started.headers.get("Mcp-Session-Id")!;
  async function call(name: string, args: object): Promise<string[]> {
    const json = request("tools/call", { name, arguments: args });
    const { result } = await (await rig.fetch("/mcp", { token, json, headers: { "Mcp-Session-Id": id } }))
      .json();
    if (result.isError) throw new Error(result.content[0].text);
    return result.content.map(({ text }: { text: string }) => text);
  }
  return { id, call };
}

Deno.test("MCP", async (t) => {
  await using rig = await HttpRig.start({ yaml: "users: {alice: {uid: 2001}}" });
  await using trees = new AsyncDisposableStack();
  let tree = trees.use(await Tree.dial(rig.node.socket, processClaim()));
  const home = ["--home", rig.node.home];
  const text = async (name: string) => new TextDecoder().decode(await tree.readFile(`/data/${name}`));

  await t.step("an agent finds and restores deleted files, and undo takes that back", async () => {
    const { id, call } = await startSession(rig, await rig.newToken({ scopes: ["/data:write"] }));
    const history = async (path: string) => JSON.parse((await call("history", { path }))[0]);
    await tree.mkdir("/data/lost");
    await tree.writeFile("/data/lost/key", "private", 0o600);
    await history("/data");
    await tree.remove("/data/lost/key");
    await tree.remove("/data/lost");
    assert.equal((await history("/data/lost/key")).versions[0].size, 7);
    const [{ path, source }] = (await history("/data")).deleted;
    await call("restore", { path, source });
    assert.deepEqual(
      [await text("lost/key"), (await tree.stat("/data/lost/key")).mode & 0o777],
      ["private", 0o600],
    );
    await ok("mcp", "undo", id, ...home);
    await assert.rejects(tree.stat("/data/lost"));
  });

  await t.step("a search for several lines is refused, and so is a write to a folder's path", async () => {
    const { call } = await startSession(rig);
    await assert.rejects(call("search", { path: "/data", text: "one\ntwo" }), /one line/);
    await assert.rejects(call("write", { path: "/data/folder/", content: "" }), /slash/);
  });

  await t.step("a text that only passes for windows-1252 is not saved as it was misread", async () => {
    const { call } = await startSession(rig);
    const path = "/data/legacy.txt";
    await tree.writeFile(path, Buffer.from("a \xcc\xee\xf1\xea\xe2\xe0\n", "latin1"));
    const [misread] = await call("read", { path });
    for (const encoding of [undefined, "utf-8"]) {
      await assert.rejects(call("write", { path, content: `${misread}Тула`, encoding }), /windows-1251/);
    }
    await assert.rejects(call("edit", { path, old: "a", new: "café" }), /windows-1251/);
    await call("edit", { path, old: "a", new: "b" });
    await call("write", { path, content: "Москва" });
    await tree.writeFile(path, Buffer.from("Köln", "latin1"));
    await call("edit", { path, old: "Köln", new: "Köln, Jülich" });
    await call("write", { path, content: "Köln → Jülich" });
    assert.equal(await text("legacy.txt"), "Köln → Jülich");
  });

  await t.step("undo takes back only the session's changes, also after a crash", async () => {
    for (const name of ["edited", "removed", "later", "between", "other"]) {
      await tree.writeFile(`/data/${name}`, "old", 0o640);
    }
    await tree.writeFile("/data/empty", "");
    await (await tree.walk("/data/removed")).setxattr("user.tag", new Uint8Array([255]));
    const { id, call } = await startSession(rig);
    for (const name of ["edited", "empty", "later", "between", "new/deep/a", "shared/a"]) {
      await call("write", { path: `/data/${name}`, content: "agent" });
    }
    await call("remove", { path: "/data/removed" });
    for (const name of ["later", "between", "other", "shared/b"]) {
      await tree.writeFile(`/data/${name}`, "person");
    }
    await rig.restart();
    tree = trees.use(await Tree.dial(rig.node.socket, processClaim()));
    await call("edit", { path: "/data/between", old: "son", new: "$&" });
    assert.equal(await text("between"), "per$&");

    const listed = await ok("mcp", "sessions", ...home);
    assert.match(listed, /modified +\/data\/edited\n.*created +\/data\/new\n.*removed +\/data\/removed\n/s);
    assert.ok(!listed.includes("\x1b"));
    const { code, out } = await lux9("mcp", "undo", id, "--json", ...home);
    assert.equal(code, 1);
    assert.deepEqual(JSON.parse(out).kept.map(({ path }: { path: string }) => path).sort(), [
      "/data/between",
      "/data/later",
      "/data/shared",
    ]);
    for (const name of ["edited", "removed"]) {
      assert.equal(await text(name), "old");
      assert.equal((await tree.stat(`/data/${name}`)).mode & 0o777, 0o640);
    }
    assert.equal(await text("empty"), "");
    assert.deepEqual([...await (await tree.walk("/data/removed")).getxattr("user.tag")], [255]);
    for (const name of ["later", "between", "other", "shared/b"]) assert.equal(await text(name), "person");
    for (const name of ["new", "shared/a"]) {
      await assert.rejects(tree.stat(`/data/${name}`), { code: "ENOENT" });
    }
  });

  await t.step("undo last takes back the last writer, and an undo can be undone", async () => {
    await tree.writeFile("/data/mine", "mine");
    const first = await startSession(rig);
    const second = await startSession(rig);
    await second.call("write", { path: "/data/good", content: "work" });
    await first.call("write", { path: "/data/mine", content: "oops" });
    await first.call("write", { path: "/data/made/deep/a", content: "a" });
    const state = () =>
      Promise.all(["good", "mine", "made/deep/a"].map((name) => text(name).catch(() => "-")));
    const { session } = JSON.parse(await ok("mcp", "undo", "last", "--json", ...home));
    assert.deepEqual(await state(), ["work", "mine", "-"]);
    await ok("mcp", "undo", session, ...home);
    assert.deepEqual(await state(), ["work", "oops", "a"]);
    await ok("mcp", "undo", first.id, ...home);
    assert.deepEqual(await state(), ["work", "mine", "-"]);
  });

  await t.step(
    "text is read in pages, found and written back as it was saved; a picture goes by its bytes",
    async () => {
      const { call } = await startSession(rig);
      const path = "/data/saved.png";
      const saved = (text: string) => Buffer.from(`\ufeff${text}`, "utf16le");
      await tree.writeFile(path, saved("Größe\r\n😀😀 two\r\n"));
      let whole = "";
      for (let offset = 0; offset !== undefined;) {
        const [page, about] = await call("read", { path, offset, length: 5 });
        whole += page;
        offset = JSON.parse(about).next;
      }
      assert.equal(whole, "Größe\r\n😀😀 two\r\n");
      assert.match((await call("search", { path, text: "TWO" }))[0], /"line":2,"text":"😀😀 two"/);
      await call("write", { path, content: `${whole}three` });
      assert.equal(
        (await call("read", { path, encoding: "base64" }))[0],
        saved(`${whole}three`).toString("base64"),
      );

      await tree.writeFile(path, Buffer.from("ffd8ffe00010", "hex"));
      assert.deepEqual(JSON.parse((await call("search", { path, text: "two" }))[0]).skipped, [path]);
      const json = request("tools/call", { name: "read", arguments: { path } });
      assert.equal(
        (await (await rig.fetch("/mcp", { json })).json()).result.content[0].mimeType,
        "image/jpeg",
      );
    },
  );

  await t.step("revision 2026-07-28 needs its _meta, and takes a name in base64", async () => {
    const headers = {
      "MCP-Protocol-Version": "2026-07-28",
      "Mcp-Method": "tools/call",
      "Mcp-Name": `=?base64?${btoa("changes")}?=`,
    };
    const version = { "io.modelcontextprotocol/protocolVersion": "2026-07-28" };
    const capabilities = { "io.modelcontextprotocol/clientCapabilities": {} };
    const answers = [];
    for (const _meta of [version, capabilities, { ...version, ...capabilities }]) {
      const response = await rig.fetch("/mcp", {
        headers,
        json: request("tools/call", { name: "changes", _meta }),
      });
      answers.push(`${response.status} ${(await response.json()).error?.code}`);
    }
    assert.deepEqual(answers, ["400 -32602", "400 -32602", "200 undefined"]);
  });

  await t.step("edits that are sent together all arrive; a stale or unclear one is refused", async () => {
    const { call } = await startSession(rig);
    const path = "/data/letters";
    const { etag } = JSON.parse((await call("write", { path, content: "\ufeffa b c" }))[0]);
    await Promise.all([..."abc"].map((old) => call("edit", { path, old, new: "é" })));
    await assert.rejects(call("write", { path, content: "", etag }), /ESTALE/);
    await assert.rejects(call("write", { path, content: "", append: true }), /EINVAL/);
    await assert.rejects(call("edit", { path, old: "é", new: "" }), /more than once/);
    const [start, more] = await call("read", { path, length: 7 });
    const [rest] = await call("read", { path, offset: JSON.parse(more).next });
    assert.equal(start + rest, "\ufeffé é é");
  });

  await t.step("what could not be undone is refused, and is not listed", async () => {
    const { call } = await startSession(rig);
    await tree.symlink("other", "/data/link");
    await tree.writeFile("/data/out.fn", "from: other\npipe: [head]\n");
    // An output has an ETag once it is computed.
    if (WASMTIME.isThere()) await tree.readFile("/data/out");
    for (const path of ["/ctl", "/data/link", "/data/shared", "/data/out", "/data/../ctl"]) {
      await assert.rejects(call("write", { path, content: "" }), /EPERM|EISDIR|EINVAL|EROFS/, path);
      await assert.rejects(call("remove", { path }), /EPERM|EISDIR|EINVAL|EROFS/, path);
    }
    assert.deepEqual(JSON.parse((await call("changes", {}))[0]).changes, []);
  });

  await t.step("a session has the rights of its token, and no other token can use it", async () => {
    await tree.setattr("/data/shared", { mode: 0o777 });
    const { id, call } = await startSession(
      rig,
      await rig.newToken({ user: "alice", scopes: ["/data/shared:write"] }),
    );
    await call("write", { path: "/data/shared/c", content: "hers" });
    await assert.rejects(call("read", { path: "/data/letters" }), /EACCES: .*no scope/);
    const foreign = await rig.fetch("/mcp", { json: request("ping", {}), headers: { "Mcp-Session-Id": id } });
    assert.equal(foreign.status, 404, await foreign.text());
    assert.equal(await ok("mcp", "undo", "last", ...home), "undone  /data/shared/c\n");
  });

  await t.step("stdio goes on after bad lines and a cancelled read", async () => {
    const lines = [
      request("tools/call", { name: "read", arguments: { path: "/log/events" } }),
      "x".repeat(5_000_000),
      { method: "tools/call", params: { id: 8, text: '"}'.repeat(2_000_000) }, jsonrpc: "2.0", id: 7 },
      [],
      request("tools/call", { name: "write", arguments: { path: "/data/a", content: "" } }, 2),
      { jsonrpc: "2.0", method: "notifications/cancelled", params: { requestId: 1 } },
      request("ping", {}, 3),
    ].map((line) => JSON.stringify(line));
    await Deno.writeTextFile(`${rig.node.home}/input`, ["{", "", ...lines].join("\n"));
    const said = await mustRun("sh", [
      "-c",
      'exec "$0" mcp --scope /:read --home "$1" <"$1/input"',
      LAUNCHER,
      rig.node.home,
    ]);
    const replies = said.trim().split("\n").map((line) => JSON.parse(line)).map(({ id, error }) =>
      `${id} ${error?.code}`
    );
    assert.deepEqual(replies.sort(), [
      "2 -32602",
      "3 undefined",
      "7 -32600",
      "null -32600",
      "null -32600",
      "null -32700",
    ]);
  });
});
