/** History, restore, snapshots, computing and events through the API. The browser tests cover conflicts and the mesh. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { Errno, O, Tree } from "../../9p/mod.ts";
import { machinePrincipals, processClaim } from "../../node/users/mod.ts";
import { HttpRig, type RigRequest } from "../http/rig.ts";
import { ok } from "../support/lux9_command.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { until, within } from "../support/slowness.ts";

async function start(yaml = "users: {alice: {uid: 2001}}") {
  const rig = await HttpRig.start({ yaml });
  const tree = await Tree.dial(rig.node.socket, { ...processClaim(), principals: machinePrincipals() });
  async function text(route: string, init?: RigRequest, status?: number): Promise<string> {
    const response = await rig.fetch(`/api/v1/${route}`, init);
    const body = await response.text();
    assert.ok(
      status ? response.status === status : response.ok,
      `${route}: ${response.status} ${body.slice(0, 300)}`,
    );
    return body;
  }
  const json = async (route: string, init?: RigRequest) => JSON.parse(await text(route, init));
  return {
    rig,
    tree,
    text,
    json,
    put: (path: string, body: string, token?: string) =>
      text(`files${path}?parents=true`, { method: "PUT", body, token }),
    latest: async (path: string, token?: string): Promise<string> =>
      (await json(`history?path=${path}`, { token })).versions[0].source,
    async [Symbol.asyncDispose]() {
      await tree[Symbol.asyncDispose]().finally(() => rig[Symbol.asyncDispose]());
    },
  };
}

Deno.test("API: history and restore", async (t) => {
  await using api = await start();
  const { rig, tree, text, json, put, latest } = api;
  await put("/data/secret", "hidden");
  await tree.mkdir("/data/alice");
  await tree.setattr("/data/alice", { uid: "uid:2001" });
  const tokens = {
    owner: rig.token,
    scoped: await rig.newToken({ scopes: ["/data/scoped:write"] }),
    alice: await rig.newToken({ user: "alice" }),
  };

  for (const [who, token] of Object.entries(tokens)) {
    await t.step(`${who} restores a file and a folder; an undo spares later changes`, async () => {
      const path = `/data/${who}`;
      for (const name of ["a", "b", "gone/deep", "kind"]) await put(`${path}/${name}`, "old", token);
      await tree.setattr(`${path}/gone/deep`, { mode: 0o600 });
      await tree.symlink("a", `${path}/gone/link`);
      const source = await latest(path, token);
      const first = await latest(`${path}/a`, token);
      for (const name of ["gone", "kind"]) {
        await text(`files${path}/${name}?recursive=true`, { method: "DELETE" });
      }
      for (const name of ["a", "b", "kind/new"]) await put(`${path}/${name}`, "new", token);
      const diff = async () =>
        (await json(`diff?from=${source}&to=${await latest(path, token)}`, { token })).differences.map((
          one: Record<string, string>,
        ) => `${one.kind} ${one.path}`).join(", ");
      assert.equal(
        await diff(),
        "changed /a, changed /b, removed /gone, removed /gone/deep, removed /gone/link, changed /kind, added /kind/new",
      );

      const { versions } = await json(`history?path=${path}/a`, { token });
      assert.deepEqual([versions.length, await text(`files${first}`, { token })], [2, "old"]);
      const file = await json("restore", { token, json: { path: `${path}/a`, source: versions[1].source } });
      assert.equal(await text(`files${path}/a`), "old");
      await text("restore", { token, json: file.undo });
      assert.equal(await text(`files${path}/a`), "new");
      await text("restore", { token, json: file.undo }, 409);

      const { undo, skipped } = await json("restore", { token, json: { path, source } });
      assert.deepEqual([skipped, await diff()], [[], ""]);
      await put(`${path}/b`, "later", token);
      const undone = await json("restore", { token, json: undo });
      assert.deepEqual(undone.skipped.map((one: { path: string }) => one.path), [`${path}/b`]);
      assert.deepEqual([await text(`files${path}/b`), await text(`files${path}/kind/new`)], ["later", "new"]);
      await text(`stat?path=${path}/gone`, {}, 404);
    });
  }

  await t.step("a scope holds in the past, and on the node's own files", async () => {
    const token = tokens.scoped;
    for (const source of [await latest("/data/secret"), `${await latest("/data")}/secret`]) {
      await text(`files${source}`, { token }, 403);
      await text("restore", { token, json: { path: "/data/scoped/a", source } }, 403);
    }
    for (const route of ["history?path=/data/secret", "history?path=/data", "status", "volumes", "mesh"]) {
      await text(route, { token }, 403);
    }
    await text("volumes/data/snapshots/mine", { token, method: "PUT" }, 403);
    await text("history?path=/data", { token: tokens.alice }, 403);
    await text("history?path=/translators", {}, 501);
    await text("stat?path=/snap/data/@999999", {}, 404);
  });

  await t.step("a moved folder has a history, and a removed file comes back", async () => {
    await tree.rename("/data/owner", "/data/moved");
    assert.equal(await text(`files${await latest("/data/moved/kind")}/new`), "new");
    await tree.remove("/data/secret");
    await text("restore", { json: { path: "/data/secret", source: await latest("/data/secret") } });
    assert.equal(await text("files/data/secret"), "hidden");
  });

  await t.step(
    "a renamed folder goes back to before the rename, with its hard links for the owner",
    async () => {
      await put("/data/before/one", "linked");
      await tree.link("/data/before/one", "/data/before/two");
      const source = await latest("/data/before");
      await tree.remove("/data/before/two");
      await tree.rename("/data/before", "/data/after");
      assert.ok((await text("history?path=/data/after")).includes(source));
      const token = await rig.newToken({ scopes: ["/data/after:write"] });
      assert.doesNotMatch(await text("history?path=/data/after", { token }), /before/);
      const { separated, undo } = await json("restore", { json: { path: "/data/after", source } });
      assert.deepEqual([separated, await text("files/data/after/two")], [undefined, "linked"]);
      assert.equal((await tree.stat("/data/after/two")).nlink, 2);
      await text("restore", { json: undo });
      await text("stat?path=/data/after/two", {}, 404);
      await text("restore", { json: { path: "/data/after/two", source: `${source}/two` } });
      assert.equal((await tree.stat("/data/after/two")).nlink, 2);
    },
  );

  await t.step(
    "the owner's restore to another path makes a copy, and leaves the original alone",
    async () => {
      const source = `${await latest("/data/after")}/one`;
      await tree.writeFile("/data/after/one", "edited");
      await text("restore", { json: { path: "/data/copy", source } });
      assert.equal(await text("files/data/copy"), "linked");
      assert.equal(await text("files/data/after/one"), "edited");
    },
  );

  await t.step(
    "the owner's undo brings back hard links, and writes to a file that is still open",
    async () => {
      const path = "/data/it's open";
      await put(`${path}/one`, "old");
      const source = await latest(path);
      await tree.link(`${path}/one`, `${path}/two`);
      await using file = await tree.open(`${path}/one`, O.WRONLY);
      await file.write(0, new TextEncoder().encode("new"));
      const { undo } = await json("restore", { json: { path, source } });
      assert.equal(await tree.readText(`${path}/one`), "old");
      await text("restore", { json: undo });
      assert.equal(await tree.readText(`${path}/two`), "new");
      assert.equal((await tree.stat(`${path}/two`)).nlink, 2);
    },
  );

  await t.step("the owner restores a whole volume, and a name with a line break", async () => {
    await tree.writeFile("/data/a\nb", "old");
    const source = await latest("/data");
    for (const below of ["", "/a\nb"]) {
      await tree.writeFile("/data/a\nb", "new");
      await text("restore", { json: { path: `/data${below}`, source: source + below } });
      assert.equal(await tree.readText("/data/a\nb"), "old");
    }
  });

  for (const who of ["scoped", "alice"] as const) {
    await t.step(`${who} cannot restore atomically, which would change a hard link elsewhere`, async () => {
      const token = tokens[who];
      const path = `/data/${who}`;
      const outside = `/data/outside-${who}`;
      await put(`${path}/linked`, "old", token);
      await tree.link(`${path}/linked`, outside);
      const source = await latest(path, token);
      await tree.remove(`${path}/linked`);
      await tree.writeFile(outside, "new");
      const { separated } = await json("restore", { token, json: { path, source } });
      assert.deepEqual(separated, [`${path}/linked`]);
      const body = `snapshot restore data ${source.split("/")[3]} mine ${who}`;
      await text("files/ctl", { token, method: "PUT", body }, 403);
      assert.equal(await tree.readText(outside), "new");
    });
  }

  await t.step("a user's restore skips the files that the user may not change", async () => {
    const path = "/data/alice";
    await put(`${path}/of-owner/file`, "old");
    const source = await latest(path);
    await put(`${path}/of-owner/file`, "new");
    const { skipped } = await json("restore", { token: tokens.alice, json: { path, source } });
    assert.deepEqual(skipped.map((one: { path: string }) => one.path), [`${path}/of-owner/file`]);
    assert.equal(await tree.readText(`${path}/of-owner/file`), "new");
  });

  await t.step("snapshots and status", async () => {
    const all = "volumes/data/snapshots";
    await text(`${all}/it's one`, { method: "PUT" }, 201);
    assert.match(await text(`${all}/it's one`, { method: "PUT" }, 409), /already exists/);
    await text(`${all}/a%0Aunmount`, { method: "PUT" }, 400);
    await put("/data/secret", "changed");
    const { undo } = await json(`${all}/it's one/restore`, { json: { path: "/data/secret" } });
    assert.equal(await text("files/data/secret"), "hidden");
    await text(`${all}/it's one`, { method: "DELETE" }, 204);
    assert.deepEqual((await json(all)).snapshots.map(({ name }: { name: string }) => name), [undo]);
    assert.equal((await json("status")).pid, rig.node.pid);
    assert.deepEqual((await json("volumes")).volumes[0].at, ["/data"]);
    assert.match(await text("mesh", {}, 404), /in no mesh/);
  });
  assert.equal(rig.node.stderr, "");
});

Deno.test("API: run", { ignore: !skipUnless("API: run", WASMTIME) }, async () => {
  await using api = await start();
  const { rig, tree, text, put } = api;
  const token = await rig.newToken({ scopes: ["/data/a:read"] });
  const run = (pipeline: string, body: BodyInit, status?: number) =>
    text(`run/${encodeURIComponent(pipeline)}`, { method: "POST", body, token }, status);
  const large = "0123456789abcde\n".repeat(200_000);
  assert.ok(await run("gzip,gunzip", new Blob([large]).stream()) === large);
  const { fids } = await rig.node.status();
  assert.match(await run("sha256", ""), new RegExp(createHash("sha256").digest("hex")));
  assert.equal(await run(Array(4).fill(`grep:a/b|${"x".repeat(100)}`).join(), "a/b\nc\n"), "a/b\n");
  assert.match(await run("gunzip", "plain", 422), /not gzip/);
  assert.match(await run("head:lines=3", "", 400), /its parameters are/);
  assert.match(await run("nothing", "", 404), /translator/);
  assert.match(await run(`grep:${"x".repeat(300)}`, "", 400), /limit is 255/);
  await put("/data/a/in", "1\n2\n");
  await put("/data/out", "secret");
  await tree.symlink("/data/a/in", "/data/a/link");
  await tree.symlink("../out", "/data/a/escape");
  assert.equal(await text("run/head:1?path=/data/a/link", { token }), "1\n");
  for (const path of ["out", "a/escape"]) await text(`run/head?path=/data/${path}`, { token }, 403);
  await (await rig.fetch("/api/v1/run/gzip,gunzip", { method: "POST", body: large, token })).body!.cancel();
  // The owner's token has attached since.
  await until("all fids are closed", async () => (await rig.node.status()).fids <= fids + 1);
  const openPipe = () => tree.open("/x/wc/@stdin", O.RDWR);
  const pipe = await openPipe();
  await assert.rejects(pipe.write(5, new Uint8Array(1)), { errno: Errno.ESPIPE });
  await assert.rejects(Array.fromAsync({ length: 64 }, openPipe), { errno: Errno.EMFILE });
  await pipe.close();
  await openPipe();
  assert.equal(rig.node.stderr, "");
});

Deno.test("API: events are scoped, resumed, and end with their token", async () => {
  await using api = await start();
  const { rig, put } = api;
  await put("/data/a/0", "");
  const token = await rig.newToken({ scopes: ["/data/a:read"] });
  type Event = { id: number; event: string; path?: string };
  const parse = (text: string): Event[] =>
    [...text.matchAll(/^id: \d+\ndata: (.*)\n\n/gm)].map(([, json]) => JSON.parse(json));
  const words = (events: Event[]) => events.map(({ event, path = "" }) => event + path);
  async function take(count: number, after?: number): Promise<Event[]> {
    const { body } = await rig.fetch("/api/v1/events", {
      token,
      headers: after ? { "last-event-id": String(after) } : {},
    });
    let text = "";
    for await (const piece of body!) {
      if (parse(text += new TextDecoder().decode(piece)).length >= count) break;
    }
    return parse(text);
  }
  const [ready] = await take(1);
  for (const name of ["a/1", "outside", "a/2"]) await put(`/data/${name}`, "x");
  const missed = await take(3, ready.id);
  assert.deepEqual(words(missed), ["ready", "write/data/a/1", "write/data/a/2"]);
  assert.deepEqual(words(await take(2, 7)), ["ready", "dropped"]);
  // A stream that was closed does not count against the limit.
  for (let i = 0; i < 70; i++) assert.equal((await take(1)).length, 1);

  const heard: Event[] = [];
  const socket = new WebSocket(`${rig.url}/api/v1/events?after=${missed[1].id}`, {
    headers: { authorization: `Bearer ${token}` },
  });
  socket.onmessage = ({ data }) => heard.push(JSON.parse(data));
  const closed = new Promise((done) => socket.onclose = ({ code }) => done(code));
  const stream = await rig.fetch("/api/v1/events", { token });
  await put("/data/a/3", "x");
  await until("the socket has its events", () => heard.length === 3);
  assert.deepEqual(words(heard), ["ready", "write/data/a/2", "write/data/a/3"]);
  await rig.tokens.revoke(rig.tokens.list().find(({ scopes }) => scopes)!.id);
  assert.equal(await within(10_000, closed), 1008);
  assert.deepEqual(words(parse(await stream.text())), ["ready", "write/data/a/3"]);
});

Deno.test("API: thinned history lists only moments that are whole", async () => {
  await using api = await start("retention: {everything: 0, hourly: 0, daily: 0}");
  const { rig, text, json, put, latest } = api;
  const path = "/data/thinned";
  const sources = [];
  for (const word of ["one", "two", "three", "four"]) {
    await put(`${path}/a`, word);
    sources.push(await latest(path));
    if (word === "two") await text("volumes/data/snapshots/two", { method: "PUT" });
  }
  await until("the third version is collected", async () => {
    await ok("volume", "gc", "data", "--home", rig.node.home);
    return (await json(`history?path=${path}`)).versions.length === 2;
  });
  const { versions } = await json(`history?path=${path}`);
  assert.deepEqual(
    [await text(`files${versions[0].source}/a`), await text(`files${versions[1].source}/a`)],
    ["four", "two"],
  );
  await text("restore", { json: { path, source: sources[2] } }, 404);
});
