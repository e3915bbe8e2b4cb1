import assert from "node:assert/strict";
import { O, S, Tree } from "../../9p/mod.ts";
import { parseXml } from "../../faces/webdav/xml.ts";
import { processClaim } from "../../node/users/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { mustRun } from "../interop/command.ts";
import { HttpRig } from "../http/rig.ts";
import { IS_SHORT } from "../support/form.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { DavClient } from "./client.ts";
import { replay } from "./trace.ts";
import { ConditionFailed, Files } from "../../faces/client/files/mod.ts";

const WHOLE_FILE = { type: "write", start: 0, length: 0, procId: 1, clientId: "test" } as const;
const utf8 = new TextEncoder();

Deno.test("WebDAV", async (t) => {
  await using rig = await HttpRig.start({ yaml: "users: {alice: {uid: 2001}}" });
  await using tree = await Tree.dial(rig.node.socket, processClaim());
  const me = new DavClient(rig);
  const alice = new DavClient(rig, await rig.newToken({ user: "alice" }));
  const isUploading = async () =>
    (await Array.fromAsync(tree.list("/data"))).some(({ name }) => name.startsWith(".lux9-part"));
  async function isLockedFor9p(path: string, through = tree): Promise<boolean> {
    await using file = await through.open(path, O.RDWR);
    return await file.getlock(WHOLE_FILE) !== undefined;
  }

  await t.step("an unencoded # is refused, and the deletion of a folder says what it did", async () => {
    await me.expect(201, "MKCOL /data/notes");
    await me.expect(201, "PUT /data/notes/%23draft", {}, "text");
    const { host, port } = new URL(rig.url);
    const head = (line: string) =>
      `${line} HTTP/1.1\r\nHost: ${host}\r\nAuthorization: Bearer ${rig.token}\r\n`;
    const conn = await Deno.connect({ hostname: "127.0.0.1", port: Number(port) });
    await conn.write(
      utf8.encode(
        `${head("DELETE /dav/data/notes/#draft")}\r\n${
          head("GET /dav/data/notes/%23draft")
        }Connection: close\r\n\r\n`,
      ),
    );
    assert.match(await new Response(conn.readable).text(), /^HTTP.1.1 400 .*write # as %23.*HTTP.1.1 200 /s);
    const { headers } = await me.expect(204, "DELETE /data/notes/");
    assert.match(headers.get("lux9-warning")!, /whole folder.*%23/);
  });

  for (const name of ["finder", "explorer", "apps"]) {
    await t.step(
      `the requests of ${name}`,
      async () => await replay(me, await Deno.readTextFile(new URL(`testdata/${name}.txt`, import.meta.url))),
    );
  }

  await t.step("rclone's cleanup after a failed upload does not delete the old file", async () => {
    const rclone = { "User-Agent": "rclone/v1.60.1" };
    await me.expect(201, "PUT /data/kept", rclone, "good");
    await me.expect(400, "PUT /data/kept", { ...rclone, "X-Expected-Entity-Length": "99" }, "cut");
    await me.expect(403, "DELETE /data/kept", rclone);
    assert.equal(await tree.readText("/data/kept"), "good");
    await me.expect(204, "DELETE /data/kept", rclone);
  });

  await t.step("rclone gets back the bytes of its names, so that a sync deletes none", async () => {
    const rclone = { "User-Agent": "rclone/v1.60.1", Depth: "1" };
    const paths = ["/data/bytes/caf%E9", "/data/bytes/caf%5Cxe9", "/data/bytes/caf%C3%A9%20(1)"];
    await me.expect(201, "MKCOL /data/bytes");
    for (const path of paths) await me.expect(201, `PUT ${path}`, rclone, path);
    const { text } = await me.expect(207, "PROPFIND /data/bytes", rclone);
    for (const path of paths) assert.ok(text.includes(`${path}</D:href>`), path);
    assert.ok((await me.list("/data/bytes")).map(decodeURIComponent).includes("/data/bytes/caf\\xe9"));
  });

  await t.step("rclone does not delete a folder that only looks empty", async () => {
    const rclone = { "User-Agent": "rclone/v1.60.1" };
    await tree.mkdir("/data/links");
    await me.expect(204, "DELETE /data/links", rclone);
    await tree.mkdir("/data/links");
    await tree.symlink("..", "/data/links/up");
    assert.match((await me.expect(403, "DELETE /data/links", rclone)).text, /links\/up/);
    await tree.writeFile("/data/links/seen", "");
    await me.expect(204, "DELETE /data/links", rclone);
  });

  await t.step("a time before 1970 is kept", async () => {
    await me.expect(201, "PUT /data/scan", { "X-OC-Mtime": "-86400" }, "old");
    assert.equal((await tree.stat("/data/scan")).mtimeSec, -86400);
    const update =
      '<propertyupdate xmlns="DAV:"><set><prop><lastmodified>-5</lastmodified></prop></set></propertyupdate>';
    await me.expect(207, "PROPPATCH /data/scan", {}, update);
    assert.equal((await tree.stat("/data/scan")).mtimeSec, -5);
  });

  await t.step("If-Match notices a 9P write that comes after its last check", async () => {
    await using slow = await Tree.dial(rig.node.socket, processClaim());
    const files = new Files(slow);
    const { info } = await files.write("/data/overtaken", utf8.encode("first"));
    const rename = slow.rename.bind(slow);
    slow.rename = (from, to) => tree.writeFile(to, "theirs").then(() => rename(from, to));
    await assert.rejects(
      files.write(info.path, utf8.encode("ours"), { ifMatch: [info.etag!] }),
      ConditionFailed,
    );
    assert.equal(await tree.readText(info.path), "theirs");
  });

  await t.step("Windows finds the server without a token, and is asked for one", async () => {
    const found = await rig.fetch("/", { method: "OPTIONS", token: null });
    await found.body?.cancel();
    assert.equal(found.headers.get("DAV"), "1, 2, 3");
    const { headers } = await new DavClient(rig, "wrong").expect(401, "PROPFIND /data");
    assert.match(headers.get("WWW-Authenticate")!, /^Basic/);
  });

  await t.step("an exclusive lock is a 9P lock, also after a save and by another path", async () => {
    const lock = await me.lock(201, "/data/doc");
    assert.ok(await isLockedFor9p("/data/doc"));
    await me.expect(204, "PUT /data/doc", lock, "saved");
    assert.ok(await isLockedFor9p("/data/doc"));
    await tree.symlink("doc", "/data/alias");
    await me.expect(423, "PUT /data/alias", {}, "lost");
    await me.expect(204, "UNLOCK /data/doc", lock);
    assert.ok(!await isLockedFor9p("/data/doc"));
  });

  await t.step("a link is not moved onto its own file", async () => {
    await me.expect(403, "MOVE /data/alias", { Destination: "/dav/data/doc" });
    assert.equal(await me.read("/data/doc"), "saved");
  });

  await t.step("a lock's token counts in the header Lock-Token too", async () => {
    const { "Lock-Token": token } = await me.lock(201, "/data/letter");
    await me.expect(423, "PUT /data/letter", { "Lock-Token": "<opaquelocktoken:other>" }, "lost");
    await me.expect(204, "PUT /data/letter", { "Lock-Token": token }, "saved");
  });

  await t.step("a folder that only looks empty is not deleted", async () => {
    await tree.mkdir("/data/links");
    await tree.symlink("/data", "/data/links/up");
    await me.expect(403, "DELETE /data/links");
    await tree.remove("/data/links/up");
    await me.expect(204, "DELETE /data/links");
  });

  await t.step("a 9P lock binds WebDAV clients", async () => {
    await using file = await tree.open("/data/doc", O.RDWR);
    assert.ok(await file.lock(WHOLE_FILE));
    await me.lock(423, "/data/doc");
    await me.expect(423, "PUT /data/doc", {}, "lost");
    await me.expect(423, "DELETE /data/doc");
    assert.equal(await me.read("/data/doc"), "saved");
  });

  await t.step("an flock of a program in a served folder binds WebDAV clients", async () => {
    await using stack = new AsyncDisposableStack();
    const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
    await Deno.writeTextFile(`${folder}/doc`, "text");
    await mustRun(LAUNCHER, ["--addr", rig.node.socket, "serve", folder, "/served"]);
    using program = await Deno.open(`${folder}/doc`);
    for (const isExclusive of [true, false]) {
      await program.lock(isExclusive);
      await me.lock(423, "/served/doc");
      await me.expect(423, "PUT /served/doc", {}, "lost");
      await me.expect(423, "DELETE /served/doc");
      await program.unlock();
    }
    const lock = await me.lock(200, "/served/doc");
    await program.lock(true);
    await me.expect(423, "PUT /served/doc", lock, "lost");
    await program.unlock();
    await me.expect(204, "PUT /served/doc", lock, "saved");
    await me.expect(204, "UNLOCK /served/doc", lock);
  });

  await t.step("a folder's lock covers what is in it, and a file's lock keeps its folder", async () => {
    await me.expect(201, "MKCOL /data/dir");
    const deep = await me.lock(200, "/data/dir");
    await me.expect(423, "PUT /data/dir/a");
    await me.expect(201, "PUT /data/dir/a", deep);
    await me.lock(423, "/data/dir/a");
    await me.expect(201, "PUT /data/dir2");
    await me.expect(204, "UNLOCK /data/dir", deep);
    const names = await me.lock(200, "/data/dir", { Depth: "0" });
    await me.expect(204, "PUT /data/dir/a");
    await me.expect(423, "DELETE /data/dir/a");
    await me.expect(204, "UNLOCK /data/dir", names);
    const file = await me.lock(200, "/data/dir/a");
    await me.expect(423, "DELETE /data/dir");
    await me.expect(201, "MOVE /data/dir", { ...file, Destination: "/dav/data/moved" });
    assert.ok(!await isLockedFor9p("/data/moved/a"));
  });

  await t.step("readers take no locks, and other users cannot use one", async () => {
    const reader = new DavClient(rig, await rig.newToken({ scopes: ["/data:read"] }));
    for (const path of ["/", "/data", "/data/doc", "/data/new"]) {
      await reader.lock(403, path);
      await alice.lock(403, path);
    }
    await tree.setattr("/data/doc", { mode: 0o666 });
    const lock = await me.lock(200, "/data/doc");
    await alice.expect(423, "PUT /data/doc", lock);
    await alice.expect(403, "UNLOCK /data/doc", lock);
    await reader.expect(403, "UNLOCK /data/doc", lock);
    await me.expect(204, "UNLOCK /data/doc", lock);
  });

  await t.step("a scope holds for listings and for the Destination", async () => {
    const scoped = new DavClient(rig, await rig.newToken({ scopes: ["/data/moved:write"] }));
    assert.deepEqual(await scoped.list("/data"), ["/data/", "/data/moved/"]);
    await scoped.expect(403, "MOVE /data/moved/a", { Destination: "/dav/data/doc" });
    await scoped.expect(403, "COPY /data/doc", { Destination: "/dav/data/moved/b" });
  });

  await t.step("locks tell nothing of what is outside a scope", async () => {
    for (const path of ["/data/site", "/data/site/public", "/data/site/private"]) {
      await me.expect(201, `MKCOL ${path}`);
    }
    const scoped = new DavClient(rig, await rig.newToken({ scopes: ["/data/site/public:write"] }));
    const hidden = await me.lock(201, "/data/site/private/plan");
    await me.lock(200, "/data/site", { Depth: "0" });
    for (const line of ["DELETE /data/site", "MOVE /data/site", "COPY /data/site/public"]) {
      const Destination = line.startsWith("COPY") ? "/dav/data/site" : "/dav/data/other";
      assert.doesNotMatch((await scoped.expect(403, line, { Destination })).text, /private/);
    }
    assert.doesNotMatch((await scoped.expect(207, "PROPFIND /data/site", { Depth: "1" })).text, /activelock/);
    assert.doesNotMatch((await alice.expect(423, "DELETE /data/site/private")).text, /plan/);
    await me.expect(204, "UNLOCK /data/site/private/plan", hidden);
  });

  await t.step(
    "checksums follow the contents, also of the same size and time, and an upload's is checked",
    async () => {
      const body =
        '<propfind xmlns="DAV:"><prop><checksums xmlns="http://owncloud.org/ns"/></prop></propfind>';
      const sums = async (client = me) =>
        (await client.expect(207, "PROPFIND /data/summed", { Depth: "0" }, body)).text;
      const abc = "SHA1:a9993e364706816aba3e25717850c26c9cd0d89d";
      const headers = { "OC-Checksum": abc, "X-OC-Mtime": "1000" };
      await me.expect(201, "PUT /data/summed", headers, "abc");
      await me.expect(400, "PUT /data/summed", headers, "abd");
      for (const _ of ["computed", "kept"]) {
        assert.ok(
          (await sums()).includes(`${abc} MD5:900150983cd24fb0d6963f7d28e17f72`),
        );
      }
      await tree.setattr("/data/summed", { mode: 0o600 });
      assert.doesNotMatch(await sums(alice), /SHA1/);
      await tree.writeFile("/data/summed", "abd");
      await tree.setattr("/data/summed", { mtime: { sec: 1000, nsec: 0 } });
      assert.match(await sums(), /SHA1:cb4cc28df0fdbe0ecf9d9662e294b118092a5735/);
    },
  );

  await t.step("the lock of a dead client ends by the owner's word, its timeout or its token", async () => {
    await me.expect(204, "UNLOCK /data/doc", await alice.lock(200, "/data/doc"));
    const late = await alice.lock(200, "/data/doc", { Timeout: "Second-1" });
    await until("the lock times out", async () => !await isLockedFor9p("/data/doc"));
    await alice.expect(412, "PUT /data/doc", late);
    await alice.lock(200, "/data/doc");
    await rig.tokens.revoke((await rig.tokens.find(alice.token))!.id);
    await until(
      "the lock ends",
      async () => !(await me.expect(207, "PROPFIND /data/doc")).text.includes("activelock"),
    );
    await me.expect(204, "PUT /data/doc", {}, "saved");
  });

  await t.step("an upload does not replace a file that was locked meanwhile", async () => {
    const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
    const upload = me.expect(423, "PUT /data/doc", {}, readable);
    const writer = writable.getWriter();
    await writer.write(utf8.encode("slow"));
    await until("the upload begins", isUploading);
    const lock = await me.lock(200, "/data/doc");
    await writer.close();
    await upload;
    assert.equal(await me.read("/data/doc"), "saved");
    await me.expect(204, "UNLOCK /data/doc", lock);
  });

  await t.step("an upload in chunks that breaks off leaves the file as it was", async () => {
    {
      using conn = await Deno.connect({ hostname: "127.0.0.1", port: rig.port });
      const headers =
        `Host: 127.0.0.1:${rig.port}\r\nAuthorization: Bearer ${rig.token}\r\nTransfer-Encoding: chunked`;
      await conn.write(utf8.encode(`PUT /dav/data/doc HTTP/1.1\r\n${headers}\r\n\r\n4\r\nhalf\r\n`));
      await until("the upload begins", isUploading);
    }
    await until("the upload ends", async () => !await isUploading());
    assert.equal(await me.read("/data/doc"), "saved");
  });

  await t.step("of several uploads for one version, one wins", async () => {
    const If = `([${(await me.expect(201, "PUT /data/raced")).headers.get("ETag")}])`;
    const statuses = await Promise.all([..."abcd"].map(async (body) => {
      const response = await rig.fetch("/dav/data/raced", { method: "PUT", headers: { If }, body });
      await response.body?.cancel();
      return response.status;
    }));
    assert.deepEqual(statuses.sort(), [204, 412, 412, 412]);
  });

  await t.step("XML has bounds and no entities, and names stay text", async () => {
    const find = (inner: string) => `<propfind xmlns="DAV:"><prop>${inner}</prop></propfind>`;
    for (
      const body of [
        `<!DOCTYPE propfind [<!ENTITY a "b">]>${find("")}`,
        find("&a;"),
        find("<a>".repeat(100) + "</a>".repeat(100)),
        find(`<a>${"<a/>".repeat(5000)}</a>`),
        find(`<a xmlns="${"x".repeat(1000)}"/>`),
      ]
    ) await me.expect(400, "PROPFIND /data/doc", {}, body);
    await me.expect(413, "PROPFIND /data/doc", {}, find(" ".repeat(132_000)));
    const large = `<propertyupdate xmlns="DAV:"><set><prop><a>${
      "x".repeat(70_000)
    }</a></prop></set></propertyupdate>`;
    assert.match((await me.expect(207, "PROPPATCH /data/doc", {}, large)).text, /507 Insufficient/);
    await tree.writeFile("/data/moved/<img onerror=x>&\x01\n.html", "");
    parseXml(utf8.encode((await me.expect(207, "PROPFIND /data/moved")).text));
  });

  if (IS_SHORT) return;

  await t.step("all that is listed has an end", async () => {
    await tree.mkdir("/data/odd");
    await tree.make("/data/odd/fifo", { mode: S.IFIFO | 0o644 });
    await tree.symlink("/log/events", "/data/odd/events");
    await tree.symlink("..", "/data/odd/cycle");
    assert.deepEqual(await me.list("/data/odd", "infinity"), ["/data/odd/"]);
    for (const path of ["/log/events", "/data/odd/fifo", "/data/odd/events"]) {
      await me.expect(403, `GET ${path}`);
      await me.expect(403, `COPY ${path}`, { Destination: "/dav/data/copy" });
    }
    for (const path of await me.list("/", "infinity")) {
      if (!path.startsWith("/translators/")) await (await rig.fetch(`/dav${path}`)).arrayBuffer();
    }
  });

  await t.step("a computed file is listed with its length", async ({ name }) => {
    if (!skipUnless(name, WASMTIME)) return;
    await tree.writeFile("/data/head.txt.fn", "from: lines.txt\npipe: [head]\n");
    for (const text of ["one\n", "another\n"]) {
      await tree.writeFile("/data/lines.txt", text);
      for (const path of ["/data/head.txt", "/x/head:n=2/data/lines.txt"]) {
        const isListed = async () =>
          (await me.expect(207, `PROPFIND ${path}`)).text.includes(`getcontentlength>${text.length}<`);
        await until(`${path} is computed`, isListed, 20_000);
      }
    }
  });

  await t.step("a computed file that fails is an error, and not an empty file", async () => {
    const response = await rig.fetch("/dav/x/gunzip/data/lines.txt");
    assert.ok(!response.ok, await response.text());
    await tree.writeFile("/data/unpacked.fn", "each: lines.*\npipe: gunzip\n");
    assert.doesNotMatch(
      (await me.expect(207, "PROPFIND /data/unpacked/lines.txt")).text,
      /getcontentlength>0/,
    );
  });

  await t.step("a document that is open while the node restarts stays locked, and can be saved", async () => {
    const lock = await me.lock(200, "/data/doc");
    await rig.node.stop();
    await rig.restart();
    await me.expect(423, "PUT /data/doc");
    await me.expect(204, "PUT /data/doc", lock, "later");
    await using again = await Tree.dial(rig.node.socket, processClaim());
    assert.ok(await isLockedFor9p("/data/doc", again));
  });
});
