// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import { encode } from "cborg";
import { Tree } from "../../9p/mod.ts";
import { newId } from "../../servers/documents/merge/mod.ts";
import { chunkName, malformedChange } from "../../servers/documents/testing/bad_chunks.ts";
import { HttpRig } from "../http/rig.ts";
import { IS_SHORT } from "../support/form.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { until as untilWithin } from "../support/slowness.ts";
import { Client, idOf } from "./client.ts";

const until = (holds: () => unknown) => untilWithin(`${holds}`, async () => Boolean(await holds()), 15_000);

Deno.test("the server documents", { sanitizeOps: false, sanitizeResources: false }, async (t) => {
  await using rig = await HttpRig.start();
  await using tree = await Tree.dial(rig.node.socket);
  const run = (...words: string[]) => ok(...words, "--home", rig.node.home);
  const read = async (path: string) => JSON.parse(await tree.readText(`/docs/${path}`));
  const write = (name: string, json: object) => tree.writeFile(`/docs/edit/${name}`, JSON.stringify(json));
  const update = async (name: string, fields: object) =>
    write(name, { ...await read(`edit/${name}`), ...fields });
  const list = async (path: string) => (await Array.fromAsync(tree.list(path), ({ name }) => name)).sort();
  const notices = (pattern: RegExp) =>
    until(async () => pattern.test((await read("../status.json")).serverNotice));
  const askForLink = (path: string, automerge: string, token?: string) =>
    rig.fetch("/api/v1/links", { json: { path, automerge }, token });
  async function link(path: string, right: string, token?: string): Promise<string> {
    const answer = await (await askForLink(path, right, token)).json();
    assert.ok(answer.url, JSON.stringify(answer));
    return rig.url.replace("http", "ws") + answer.url;
  }
  async function create(name: string, json: object): Promise<string> {
    await write(name, json);
    return await idOf(tree, name);
  }
  assert.match(
    await run("server", "add", "documents", "--at", "/docs", "--option", "store=/data/state"),
    /read and write \/data\/state/,
  );

  await t.step("a file's time changes only with its JSON, also across a restart", async () => {
    await create("time.json", { n: 1 });
    const stamp = () =>
      tree.stat("/docs/time.json").then(({ size, mtimeSec, mtimeNsec }) => [size, mtimeSec, mtimeNsec]);
    const before = await stamp();
    await update("time.json", {});
    await run("server", "restart", "documents");
    assert.deepEqual(await stamp(), before);
    await using events = await tree.open("/log/events");
    await update("time.json", { n: 2 });
    await until(async () =>
      new TextDecoder().decode(await events.readBytes(0, 8192, AbortSignal.timeout(60_000))).includes(
        '"/docs/time.json"',
      )
    );
    assert.notDeepEqual(await stamp(), before);
    await assert.rejects(tree.writeFile("/docs/time.json", "{}"));
  });

  await t.step("a refused text is kept and reported, even if mv has removed the file first", async () => {
    await tree.remove("/docs/edit/time.json");
    await assert.rejects(tree.writeFile("/docs/edit/time.json", '{"n": }', 0o600), { code: "EINVAL" });
    await notices(/time.json was not saved. Line 1, column 7/);
    assert.equal(await tree.readText(`/docs/refused/${(await list("/docs/refused"))[0]}`), '{"n": }');
    await assert.rejects(update("time.json", { n: "x".repeat(256 * 1024) }), { code: "EFBIG" });
    assert.deepEqual(await read("time.json"), { n: 2 });
  });

  await t.step(
    "a copy that is moved back is a save, and a removed document can be restored or erased",
    async () => {
      const id = await idOf(tree, "time.json");
      await write("tmp.json", { ...await read("edit/time.json"), a: 1 });
      await update("time.json", { b: 1 });
      await tree.rename("/docs/edit/tmp.json", "/docs/edit/time.json");
      assert.deepEqual(await read("time.json"), { a: 1, b: 1, n: 2 });
      await tree.remove("/docs/edit/time.json");
      assert.deepEqual(await list("/docs/edit"), []);
      await tree.writeFile("/docs/ctl", `restore time.json ${(await list("/docs/history/time.json"))[0]}\n`);
      assert.deepEqual(await read("time.json"), { n: 1 });
      using client = new Client(id).connect(await link("/docs", "write"));
      await until(() => client.doc.n);
      await tree.writeFile("/docs/ctl", "erase time.json\n");
      client.change((doc) => doc.n = 5);
      await until(() => client.errors.length);
      assert.deepEqual(
        [await list(`/data/state/chunks/${id}`), await list("/docs/history")],
        [["erased"], []],
      );
    },
  );

  await t.step("bad chunks hide no good one, and a loaded document repairs the store", async () => {
    const id = await create("bad.json", { n: 1 });
    const folder = `/data/state/chunks/${id}`;
    const [first] = await list(folder);
    const next = Automerge.change(
      Automerge.load<any>(await tree.readFile(`${folder}/${first}`)),
      (doc) => doc.n = 2,
    );
    const good = Automerge.getLastLocalChange(next)!;
    for (const bytes of [malformedChange(Automerge.getHeads(next)), good.slice(0, -3), good]) {
      await tree.writeFile(`${folder}/${chunkName(bytes)}`, bytes);
      await read("bad.json");
    }
    await until(async () => (await read("bad.json")).n === 2);
    await notices(/is cut short/);
    await notices(/Automerge refuses it/);
    await tree.writeFile(`${folder}/${first}`, "damage");
    await notices(/differ from the hash/);
    await run("server", "restart", "documents");
    await update("bad.json", { m: 1 });
    assert.deepEqual(await read("bad.json"), { m: 1, n: 2 });
    await tree.writeFile("/docs/ctl", "erase bad.json\n");
  });

  await t.step("a save that first moves the file to a backup keeps the document", async () => {
    const id = await create("sed.json", { n: 1 });
    await tree.rename("/docs/edit/sed.json", "/docs/edit/sed.json.bak");
    await write("sed.json", { ...await read("edit/sed.json.bak"), n: 2 });
    assert.deepEqual([await idOf(tree, "sed.json"), await read("sed.json")], [id, { n: 2 }]);
    await assert.rejects(tree.writeFile("/docs/ctl", "erase sed.json\n"), { code: "EBUSY" });
  });

  await t.step("a second name is reported, and removing it keeps the document", async () => {
    await tree.writeFile("/data/state/names/alias.json", await idOf(tree, "sed.json"));
    await notices(/alias.json is the same document as sed.json/);
    assert.match(await run("status", "--short"), /alias.json is the same document/);
    await tree.remove("/docs/edit/alias.json");
    assert.deepEqual(await read("sed.json"), { n: 2 });
  });

  await t.step(
    "a chunk that was cut while the server was stopped is reported at the first read",
    async () => {
      const folder = `/data/state/chunks/${await create("cut.json", { n: 1 })}`;
      await update("cut.json", { n: 2 });
      await tree.stat("/docs/cut.json");
      await run("server", "stop", "documents");
      await tree.setattr(`${folder}/${(await list(folder))[1]}`, { size: 30 });
      await run("server", "start", "documents");
      await read("cut.json");
      await notices(/cut.json has a problem/);
      await tree.writeFile("/docs/ctl", "erase cut.json\n");
    },
  );

  const todo = await create("todo.json", { n: 1 });
  const secret = await create("secret.json", { pin: 1234 });

  await t.step("a link gives one right on its documents, until it is revoked", async () => {
    const url = await link("/docs/todo.json", "write");
    using writer = new Client(todo).connect(url);
    using stranger = new Client(secret).connect(url);
    using reader = new Client(todo).connect(await link("/docs", "read"));
    await until(() => writer.doc.n && reader.doc.n && stranger.isUnavailable);
    reader.change((doc) => doc.forbidden = 1);
    const forced = {
      heads: Automerge.getHeads(reader.doc),
      need: [],
      have: [],
      changes: [Automerge.getLastLocalChange(reader.doc)!],
    };
    reader.socket!.send(
      encode({ type: "sync", documentId: todo, data: Automerge.encodeSyncMessage(forced) }).slice(),
    );
    writer.change((doc) => doc.n = 2);
    await until(() => reader.doc.n === 2 && reader.errors.length);
    assert.deepEqual([await read("todo.json"), stranger.doc], [{ n: 2 }, {}]);

    const share = JSON.parse(await run("share-link", "/docs", "--json")).url;
    for (
      const mixed of [
        share.replace("/link/", "/automerge/"),
        url.replace("ws", "http").replace("/automerge/", "/link/"),
      ]
    ) {
      assert.equal((await fetch(mixed)).status, 404);
    }
    await run("share-link", "revoke", url);
    writer.change((doc) => doc.n = 99);
    await until(() => writer.closeCode === 1008);
    assert.deepEqual(await read("todo.json"), { n: 2 });
  });

  if (IS_SHORT) return;

  await t.step("a link never gives more than its maker may do now", async () => {
    const token = await rig.newToken({ user: "nobody" });
    const get = async (path: string) => (await rig.fetch(`/api/v1/files${path}`, { token })).status;
    assert.equal((await askForLink("/docs/todo.json", "read", token)).status, 403);
    assert.equal(await get("/data/state/names/todo.json"), 403);
    assert.equal(
      (await askForLink("/docs", "write", await rig.newToken({ scopes: ["/docs:read"] }))).status,
      403,
    );
    const allow = (allow: string) =>
      tree.writeFile(
        "/policies/docs.yaml",
        JSON.stringify({
          rules: [
            { allow, who: "nobody", path: "/docs" },
            { deny: "all", who: "nobody", path: "/docs/secret.json" },
          ],
        }),
      );
    await allow("all");
    for (
      const path of ["edit/secret.json", "history/secret.json/2999-01-01T00:00Z", `${secret}.json`, ".sync"]
    ) {
      assert.ok([403, 404].includes(await get(`/docs/${path}`)), path);
    }
    const url = await link("/docs", "write", token);
    using denied = new Client(secret).connect(url);
    using client = new Client(todo).connect(url);
    await until(() => denied.isUnavailable && client.doc.n);
    client.change((doc) => doc.n = 3);
    await until(async () => (await read("todo.json")).n === 3);
    await allow("read");
    await until(() => client.isReadOnly || client.isInSync && client.change((doc) => doc.n++));
    client.change((doc) => doc.late = true);
    await update("todo.json", { mark: 1 });
    await until(() => client.doc.mark);
    assert.deepEqual([(await read("todo.json")).late, denied.doc], [undefined, {}]);
    await until(async () => /todo.json .* may only read/.test(await tree.readText("/docs/info/status")));
    client[Symbol.dispose]();
    await tree.writeFile("/docs/ctl", "dismiss todo.json");
  });

  await t.step("a bad document id fails only that document, and the storage id lasts", async () => {
    const url = await link("/docs", "write");
    using client = new Client(todo).connect(url);
    await until(() => client.doc.n);
    client.socket!.send(encode({ type: "request", documentId: "typo", data: Uint8Array.of(1) }).slice());
    client.change((doc) => doc.n = 77);
    await until(() => client.isInSync && /typo is not synced/.test(`${client.errors}`));
    await run("server", "restart", "documents");
    using again = new Client(todo).connect(url);
    await until(() => again.doc.n === 77);
    assert.match(again.storageId!, /^\w{32}$/);
    assert.equal(again.storageId, client.storageId);
  });

  await t.step("an application's edit brings a removed document back, if its link may", async () => {
    const rules = [
      { allow: "all", who: "nobody", path: "/docs" },
      { deny: "all", who: "nobody", path: "/docs/gone.json" },
    ];
    await tree.writeFile("/policies/docs.yaml", JSON.stringify({ rules }));
    const deniedUrl = await link("/docs", "write", await rig.newToken({ user: "nobody" }));
    for (const isNameReused of [false, true]) {
      const id = await create("gone.json", { n: 1 });
      using client = new Client(id).connect(await link("/docs", "write"));
      await until(() => client.doc.n);
      await tree.remove("/docs/edit/gone.json");
      if (isNameReused) await write("gone.json", { other: true });
      const name = isNameReused ? `${id}.json` : "gone.json";

      using denied = new Client(id);
      denied.doc = Automerge.change(denied.doc, (doc: any) => doc.forged = true);
      denied.connect(deniedUrl);
      await until(() => denied.isUnavailable);
      await run("server", "restart", "documents");
      assert.match(await tree.readText("/docs/info/status"), /link may not bring it back/);
      await tree.writeFile("/docs/ctl", `dismiss ${name}\n`);
      assert.doesNotMatch(await tree.readText("/docs/info/status"), /bring it back/);

      client.change((doc) => doc.n = 2);
      client.connect(await link("/docs", "write"));
      await until(() => client.isInSync);
      const { n, forged, $conflicts } = await read(`edit/${name}`);
      assert.deepEqual([n, forged, $conflicts.length], [2, undefined, 1]);
      await tree.writeFile("/docs/ctl", `erase ${name}\n`);
      assert.equal((await list("/docs/edit")).includes("gone.json"), isNameReused);
    }
  });

  await t.step(
    "an application's document is a file, and keeps the changes that it sent just before it left",
    async () => {
      const client = new Client(newId());
      client.change((doc) => doc.n = 1);
      client.connect(await link("/docs", "write"));
      await until(() => client.isInSync);
      await tree.rename(`/docs/edit/${client.id}.json`, "/docs/edit/app.json");
      client.change((doc) => doc.n = 2);
      client.socket!.close();
      await until(async () => (await read("app.json")).n === 2);
      await run("server", "restart", "documents");
      assert.deepEqual(await read("app.json"), { n: 2 });
    },
  );

  await t.step("a store that cannot be written shows no change of an application", async () => {
    await tree.writeFile(
      "/policies/store.yaml",
      "rules: [{deny: create, who: 'srv:documents', path: /data}]",
    );
    using client = new Client(secret).connect(await link("/docs", "write"));
    await until(() => client.doc.pin);
    client.change((doc) => doc.pin = 1);
    await until(() => client.errors.length).finally(() =>
      tree.writeFile("/policies/store.yaml", "rules: []")
    );
    assert.deepEqual(await read("secret.json"), { pin: 1234 });
  });

  await t.step("limits refuse one client, and idle documents are unloaded", async () => {
    await run(
      "server",
      "set",
      "documents",
      ...["operations=1000", "connections=2", "idleSec=1"].flatMap((one) => ["--option", one]),
    );
    const url = await link("/docs", "write");
    using greedy = new Client(secret).connect(url);
    using other = new Client(todo).connect(url);
    await until(() => greedy.doc.pin && other.doc.n);
    using third = new Client(todo).connect(url);
    await until(() => third.closeCode !== undefined);
    greedy.change((doc) => doc.text = "x".repeat(999));
    await notices(/secret.json is not synced .* 1001 operations; the limit is 1000/);
    assert.deepEqual(await read("secret.json"), { pin: 1234 });
    greedy.socket!.send(new Uint8Array((17 << 20) + 1));
    await until(() => greedy.closeCode === 1009);
    await until(async () => (await read("info/status.json")).loaded === 0);
    await update("todo.json", { n: -1 });
    await until(() => other.doc.n === -1);
    other.socket!.send(Uint8Array.of(255, 1));
    await until(() => /must be CBOR/.test(`${other.errors}`));
  });

  await t.step("a document that takes too long leaves the server and the others working", async () => {
    await run(
      "server",
      "set",
      "documents",
      ...["operations=99000000", "jsonBytes=16MB", "stepSec=1"].flatMap((one) => ["--option", one]),
    );
    const { pid } = await read("../proc/documents/status.json");
    await assert.rejects(update("secret.json", { text: "x".repeat(15e6) }));
    await notices(/more than 1 s|too busy|out of memory/);
    await until(() => read("todo.json").catch(() => {}));
    assert.deepEqual(
      [await read("secret.json"), (await read("../proc/documents/status.json")).pid],
      [{
        pin: 1234,
      }, pid],
    );
  });

  await t.step("another store gets its grant, as the first one did", async () => {
    assert.match(
      await run("server", "set", "documents", "--option", "store=/data/second"),
      /grants.*\/data\/second/,
    );
    await write("moved.json", { n: 1 });
    assert.ok((await list("/data/second")).includes("names"));
  });

  await t.step("an export does not pass for a backup", async () => {
    assert.match(
      (await lux9("server", "export", "documents", `${rig.node.home}.tar`, "--home", rig.node.home)).err,
      /lux9 vault/,
    );
  });
});
