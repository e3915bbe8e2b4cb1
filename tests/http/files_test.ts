import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Tree } from "../../9p/mod.ts";
import { IS_SHORT } from "../support/form.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { answerOf, expect, FILES, get, names, parts, put, raw } from "./requests.ts";
import { HttpRig } from "./rig.ts";

for (const data of ["volume", "folder"] as const) {
  Deno.test(`files by HTTP, in a ${data}`, async (t) => {
    await using rig = await HttpRig.start({ data, yaml: "mounts: [{at: /mem, mem: {}}]" });
    await using tree = await Tree.dial(rig.node.socket);
    const post = (verb: string, json: object) => rig.fetch(`/api/v1/${verb}`, { json });
    const { etag } = JSON.parse(await expect(201, put(rig, "/data/a", "0123456789")));

    await t.step("a date confirms no copy of another version with the same second", async () => {
      const date = "Tue, 03 Jan 2023 09:00:00 GMT";
      const save = (text) =>
        rig.fetch(`${FILES}/data/dated?modified=2023-01-03T09:00:00Z`, { method: "PUT", body: text });
      const ask = () => rig.fetch(`${FILES}/data/dated`, { headers: { "if-modified-since": date } });
      await expect(201, save("old"));
      assert.equal(await expect(200, ask()), "old");
      await expect(304, ask());
      await expect(200, save("new"));
      // Another copy of the old text may exist, so the date stays unusable.
      for (const _ of [1, 2]) assert.equal(await expect(200, ask()), "new");
      const edit = () => put(rig, "/data/dated", "edited", { headers: { "if-unmodified-since": date } });
      await expect(200, save("unseen"));
      await expect(412, edit());
      await expect(200, ask());
      await expect(200, edit());
      await tree.remove("/data/dated");
    });

    await t.step("ranges and conditions follow RFC 9110", async () => {
      const ask = (headers: Record<string, string>) => rig.fetch(`${FILES}/data/a`, { headers });
      for (const [range, text] of [["2-4", "234"], ["7-", "789"], ["-2", "89"], ["8-99", "89"]]) {
        assert.equal(await expect(206, ask({ range: `bytes=${range}`, "if-range": etag })), text);
      }
      await expect(416, ask({ range: "bytes=10-" }));
      await expect(200, ask({ range: "bytes=2-4", "if-range": '"old"' }));
      const date = (await rig.fetch(`${FILES}/data/a`, { method: "HEAD" })).headers.get("last-modified")!;
      await expect(200, ask({ range: "bytes=2-4", "if-range": date }));
      await expect(304, ask({ "if-modified-since": date }));
      await expect(200, rig.fetch(`${FILES}/data/a`, { method: "HEAD", headers: { range: "bytes=0-1" } }));
      await expect(200, ask({ "if-unmodified-since": "0" }));
      for (
        const old of [
          "Sun, 06 Nov 1994 08:49:37 GMT",
          "Sunday, 06-Nov-94 08:49:37 GMT",
          "Sun Nov  6 08:49:37 1994",
        ]
      ) {
        await expect(412, ask({ "if-unmodified-since": old }));
      }
      await expect(415, put(rig, "/data/a", "x", { headers: { "content-encoding": "gzip" } }));
      assert.match(await answerOf(raw(rig, "OPTIONS *")), /^HTTP.1.1 204/);
      for (const line of ["MKCOL /dav/data", "PUT /dav/data", "GET /api/v1/move"]) {
        assert.match(await answerOf(raw(rig, line)), /^HTTP.1.1 405.*^allow: \w/ms);
      }
      // The next line finds the ETag unchanged.
      for (const verb of ["set", "remove"]) {
        const body =
          `<propertyupdate xmlns="DAV:"><${verb}><prop><x xmlns="urn:t"/></prop></${verb}></propertyupdate>`;
        await expect(207, rig.fetch("/dav/data/a", { method: "PROPPATCH", body }));
      }
      await expect(304, ask({ "if-none-match": `"x", W/${etag}` }));
      await expect(412, ask({ "if-match": `W/${etag}` }));
      assert.equal(
        (await rig.fetch(`${FILES}/data/a`, { method: "HEAD" })).headers.get("content-length"),
        "10",
      );
    });

    await t.step("of ten writers with one version, one wins", async () => {
      const headers = { "if-match": etag };
      const answers = await Promise.all(
        [..."0123456789"].map((text) => put(rig, "/data/a", text, { headers })),
      );
      const winner = answers.findIndex(({ ok }) => ok);
      for (const [i, answer] of answers.entries()) await expect(i === winner ? 200 : 412, answer);
      await expect(412, put(rig, "/data/a", "x", { headers: { "if-none-match": "*" } }));
      await expect(412, rig.fetch(`${FILES}/data/a`, { method: "DELETE", headers }));
      assert.equal(await get(rig, "/data/a"), String(winner));
      assert.deepEqual(await parts(rig, "/data"), []);
    });

    await t.step("a large file streams in and out, and broken downloads leave no fid", async () => {
      const bytes = Buffer.from(new Uint32Array(3_000_001).map((_, i) => i).buffer);
      await expect(201, put(rig, "/data/big", new Blob([bytes]).stream()));
      const { fids } = await rig.node.status();
      for (const start of [0, 1_234_567]) {
        const response = await rig.fetch(`${FILES}/data/big`, { headers: { range: `bytes=${start}-` } });
        assert.ok(bytes.subarray(start).equals(await response.bytes()));
      }
      for (const path of ["/data/big", "/log/events"]) {
        (await raw(rig, `GET ${FILES}${path}`)).close();
        await (await rig.fetch(FILES + path)).body!.cancel();
      }
      await until("the files are closed", async () => (await rig.node.status()).fids <= fids);
    });

    await t.step("a new version keeps mode, attributes, links and history", async () => {
      const attributes = { "user.colour": "grün" };
      await expect(
        200,
        rig.fetch("/api/v1/attributes?path=/data/a", { method: "PATCH", json: { mode: 0o640, attributes } }),
      );
      await tree.symlink("a", "/data/link");
      for (const text of ["22", "333", "4444"]) await expect(200, put(rig, "/data/link", text));
      assert.equal(await get(rig, "/data/a"), "4444");
      assert.equal((await tree.stat("/data/a")).mode & 0o777, 0o640);
      assert.deepEqual(await (await rig.fetch("/api/v1/attributes?path=/data/a")).json(), { attributes });
      if (data === "folder") return;
      await using file = await tree.walk("/data/a");
      const { versions } = JSON.parse(new TextDecoder().decode(await file.getxattr("lux9.history")));
      assert.deepEqual(versions.map(({ size }: { size: number }) => size), [4, 3, 2, 1, 10]);
    });

    await t.step("pages have each name once while the directory shrinks", async () => {
      for (const name of "abcdefg") await expect(201, put(rig, `/data/paged/${name}`, ""));
      const seen: string[] = [];
      for (let cursor = "0"; cursor;) {
        const page = await (await rig.fetch(`/api/v1/list?path=/data/paged&limit=2&cursor=${cursor}`)).json();
        for (const { name } of page.entries) seen.push(name);
        await tree.remove(page.entries[0].path);
        cursor = page.next;
      }
      assert.equal(seen.sort().join(""), "abcdefg");
    });

    await t.step("a sorted listing goes over the whole directory, and an upload keeps its date", async () => {
      const sorted = ["z", "a", "B", "img 01", "img 1", "img 2", "img 10", "Ö", "p", "q", "r"];
      await tree.mkdir("/data/sorted");
      for (const name of sorted.slice(1).toReversed()) await tree.writeFile(`/data/sorted/${name}`, "");
      await tree.mkdir("/data/sorted/z");
      const listed: string[] = [];
      for (let cursor = ""; cursor !== undefined;) {
        const query = new URLSearchParams({
          path: "/data/sorted",
          sort: "name",
          limit: "2",
          ...cursor && { cursor },
        });
        const { entries, next } = await (await rig.fetch(`/api/v1/list?${query}`)).json();
        listed.push(...entries.map(({ name }: { name: string }) => name));
        cursor = next;
      }
      assert.deepEqual(listed, sorted);
      const dated = (time: string) =>
        rig.fetch(`${FILES}/data/sorted/a?modified=${time}`, { method: "PUT", body: "x" });
      assert.match(
        await expect(200, dated("2001-02-03T04:05:06.789Z")),
        /"modified":"2001-02-03T04:05:06.789Z"/,
      );
      await expect(400, dated("1"));
    });

    await t.step("copy, move, search and remove", async () => {
      await expect(201, put(rig, "/data/d/e/Cafe\u0301", "x"));
      await tree.symlink("d/e", "/data/inside");
      await expect(409, post("copy", { from: "/data/d", to: "/data/paged" }));
      await expect(200, post("copy", { from: "/data/d", to: "/data/paged", overwrite: true }));
      assert.deepEqual(await names(rig, "/data/paged"), ["e"]);
      await expect(200, post("move", { from: "/data/paged", to: "/mem/moved" }));
      for (const [from, to] of [["d", "inside/f"], ["d/e", "d"], ["link", "a"]]) {
        await expect(400, post("move", { from: `/data/${from}`, to: `/data/${to}`, overwrite: true }));
      }
      await expect(409, rig.fetch(`${FILES}/data/d`, { method: "DELETE" }));
      await expect(409, rig.fetch(`${FILES}/mem?recursive=true`, { method: "DELETE" }));
      await expect(409, post("move", { from: "/mem", to: "/data/mem" }));
      await expect(204, rig.fetch(`${FILES}/data/d?recursive=true`, { method: "DELETE" }));
      const { entries } = await (await rig.fetch("/api/v1/search?path=/&name=AFÉ")).json();
      assert.deepEqual(entries.map(({ path }: { path: string }) => path), ["/mem/moved/e/Cafe\u0301"]);
    });
    assert.equal(rig.node.stderr, "");
  });
}

Deno.test("moves and uploads between mounts", async (t) => {
  await using rig = await HttpRig.start({ yaml: "mounts: [{at: /mem, mem: {}}]" });
  await using tree = await Tree.dial(rig.node.socket);
  const post = (verb: string, from: string, to: string) =>
    rig.fetch(`/api/v1/${verb}`, { json: { from, to, overwrite: true } });
  const stored = async (dir: string) =>
    (await Array.fromAsync(tree.list(dir))).map(({ name }) => name).sort();
  const tus = (path: string, method: string, headers: object, body?: string) =>
    rig.fetch(path, { method, body, headers: { "tus-resumable": "1.0.0", ...headers } });
  async function beginUpload(path: string, length: number): Promise<() => Promise<Response>> {
    const begun = await tus("/api/v1/uploads", "POST", {
      "upload-length": length,
      "upload-metadata": `path ${btoa(path)}`,
    });
    await expect(201, begun);
    const headers = { "upload-offset": 0, "content-type": "application/offset+octet-stream" };
    return () => tus(begun.headers.get("location")!, "PATCH", headers, "x".repeat(length));
  }

  await t.step("one that runs out of room leaves the target as it was, and no part", async () => {
    await expect(201, put(rig, "/data/trip/old", "old"));
    await tree.writeFile("/quota/volumes/data/bytes", "20000");
    for (let i = 0; i < 12; i++) {
      await expect(201, put(rig, `/mem/trip/day/${i}`, "x".repeat(i < 2 ? 1 : 30_000)));
    }
    for (
      const [from, to] of [
        ["trip", "trip"],
        ["trip", "new"],
        ["trip/day/9", "trip/old"],
        ["trip/day/9", "new"],
      ]
    ) {
      for (const verb of ["move", "copy"]) {
        assert.match(await expect(507, post(verb, `/mem/${from}`, `/data/${to}`)), /allows 20000/);
      }
    }
    assert.match((await lux9("mv", "/mem/trip", "/data/new", "--home", rig.node.home)).err, /quota/);
    await expect(507, (await beginUpload("/data/trip/old", 30_000))());
    assert.deepEqual([await stored("/data"), await stored("/data/trip")], [["trip"], ["old"]]);
    assert.equal(await get(rig, "/data/trip/old"), "old");
    assert.equal((await stored("/mem/trip/day")).length, 12);
  });

  await t.step("a move from where nothing can be removed replaces nothing", async () => {
    await tree.writeFile("/ctl", "snapshot create data s");
    for (const from of ["/snap/data/s/trip", "/snap/data/s/trip/old", "/status.json"]) {
      await expect(403, post("move", from, "/mem/trip"));
    }
    assert.deepEqual([await stored("/mem"), await stored("/mem/trip")], [["trip"], ["day"]]);
  });

  await t.step("an upload whose folder is moved away leaves no part", async () => {
    const finish = await beginUpload("/data/trip/a", 1);
    const putting = await raw(rig, `PUT ${FILES}/data/trip/b`, { "content-length": 2 }, "x");
    await until("both have begun", async () => (await parts(rig, "/data/trip")).join() === "0,1");
    await tree.rename("/data/trip", "/data/moved");
    await putting.write(new Uint8Array(1));
    assert.match(await answerOf(putting), /^HTTP.1.1 404/);
    await expect(404, finish());
    assert.deepEqual(await stored("/data/moved"), ["old"]);
  });

  if (IS_SHORT) return;

  await t.step("a recipe goes on computing, and a broken one is no obstacle", async ({ name }) => {
    if (!skipUnless(name, WASMTIME)) return;
    await expect(201, put(rig, "/data/r/t.csv", "a\nold\n"));
    await expect(201, put(rig, "/data/r/t.json.fn", "from: t.csv\npipe: [csv2json]\n"));
    await expect(201, put(rig, "/data/r/broken.fn", "from: absent\npipe: [csv2json]\n"));
    await expect(200, post("move", "/data/r", "/mem/r"));
    await expect(200, post("copy", "/mem/r", "/mem/copy"));
    await ok("mv", "/mem/copy", "/data/back", "--home", rig.node.home);
    await ok("cp", "-r", "/mem/r", "/data/copy", "--home", rig.node.home);
    for (const dir of ["/mem/r", "/data/back", "/data/copy"]) {
      await expect(200, put(rig, `${dir}/t.csv`, "a\nnew\n"));
      assert.match(await get(rig, `${dir}/t.json`), /new/);
    }
    assert.deepEqual(await stored("/data"), ["back", "copy", "moved"]);
  });
});
