import assert from "node:assert/strict";
import { IS_SHORT, slow } from "../support/form.ts";
import { skipUnless } from "../support/skip.ts";
import { until, within } from "../support/slowness.ts";
import { answerOf, expect, FILES, get, names, parts, put, raw } from "./requests.ts";
import { HttpRig } from "./rig.ts";

const TUS = { "tus-resumable": "1.0.0", "content-type": "application/offset+octet-stream" };

Deno.test("HTTP with bad input", async (t) => {
  await using rig = await HttpRig.start();
  await expect(201, put(rig, "/data/a", "old"));
  const A = `${FILES}/data/a`;

  await t.step("paths with .., encoded twice, with NUL, of 8 KiB", async () => {
    const statuses = {
      "../status": 400,
      "%2e%2E/status": 400,
      "..%2fstatus": 400,
      "%252e%252e/status": 404,
      "..\\status": 404,
      "a%00.txt": 400,
      "%c0%ae": 400,
      "%": 400,
      "a%0ab": 404,
      ["n".repeat(256)]: 400,
      ["a/".repeat(4096)]: 414,
    };
    for (const [path, status] of Object.entries(statuses)) {
      assert.match(
        await answerOf(raw(rig, `GET ${FILES}/data/${path}`)),
        new RegExp(`^HTTP.1.1 ${status}.*"message"`, "s"),
        path,
      );
    }
    for (const path of ["/data/../x", "data", "/data/\0", "/a".repeat(4096), "/data/\ud800", 7]) {
      await expect(400, rig.fetch("/api/v1/mkdir", { json: { path } }));
    }
    await expect(400, rig.fetch("/api/v1/mkdir", { json: 0, body: "{" }));
  });

  await t.step("names stay text, and a user's HTML is sandboxed", async () => {
    const hostile = [
      "<img onerror=alert(1)>.html",
      "=cmd|' C calc'!A0",
      'a"\r\nSet-Cookie: x=1',
      "b%2f?#.js",
    ];
    for (const name of hostile) {
      const path = `/data/names/${encodeURIComponent(name)}`;
      await expect(201, put(rig, path, "<script>1</script>"));
      const { headers } = await rig.fetch(`${FILES}${path}?download=true`, { method: "HEAD" });
      const [, encoded] = /^attachment; filename="[\w. -]+"; filename\*=UTF-8''([\w%.!-]+)$/.exec(
        headers.get("content-disposition")!,
      )!;
      assert.equal(decodeURIComponent(encoded), name);
      assert.match(headers.get("content-security-policy")!, /^sandbox; default-src 'none'/);
      assert.doesNotMatch(headers.get("content-type")!, /javascript/);
      assert.equal(headers.get("x-content-type-options"), "nosniff");
    }
    assert.deepEqual(await names(rig, "/data/names"), hostile);
  });

  await t.step("another site, and DNS rebinding", async () => {
    const foreign = [
      ["origin", "https://other.example"],
      ["origin", "null"],
      ["origin", "http://127.0.0.1:1"],
      ["sec-fetch-site", "same-site"],
    ];
    for (const header of foreign) await expect(403, put(rig, "/data/a", "x", { headers: [header] }));
    await get(rig, "/data/a", { headers: { origin: rig.url, "sec-fetch-site": "same-origin" } });
    for (const host of ["other.example", "localhost.other.example", "127.0.0.1.other.example:80"]) {
      assert.match(await answerOf(raw(rig, `GET ${A}`, { host })), /^HTTP.1.1 421/);
    }
  });

  await t.step("a token that is missing, wrong, expired or in a URL", async () => {
    for (const token of [null, "../../lux9.yaml", rig.token.slice(0, -48) + "0".repeat(48)]) {
      await expect(401, rig.fetch(A, { token }));
    }
    assert.match(
      await expect(401, rig.fetch(A, { token: await rig.newToken({ expires: new Date(1000) }) })),
      /expired/,
    );
    assert.match(
      await expect(400, rig.fetch(`${A}?access_token=${rig.token}`, { token: null })),
      /revoke it/,
    );
  });

  await t.step("a body that breaks off leaves the old file", async () => {
    for (
      const [header, value, body] of [
        ["content-length", "99", "half"],
        ["transfer-encoding", "chunked", "4\r\nhalf\r\n"],
      ]
    ) {
      const conn = await raw(rig, `PUT ${A}`, { [header]: value }, body);
      await until("the half has arrived", async () => (await parts(rig, "/data"))[0] === 4);
      assert.deepEqual(await names(rig, "/data"), ["a", "names"]);
      conn.close();
      await until("it is removed", async () => (await parts(rig, "/data")).length === 0);
      assert.equal(await get(rig, "/data/a"), "old");
    }
  });

  if (IS_SHORT) return;

  await t.step("a body in small chunks is read no faster than it is stored", async () => {
    using conn = await raw(rig, `PUT ${A}`, { "transfer-encoding": "chunked" });
    const mebibyte = new TextEncoder().encode(`1000\r\n${" ".repeat(4096)}\r\n`.repeat(256));
    const writer = conn.writable.getWriter();
    for (let i = 0; i < 64; i++) assert.ok(await within(30_000, writer.write(mebibyte).then(() => true)));
    // The kernel's buffers take up to 36 MiB.
    assert.ok((await parts(rig, "/data"))[0] > 16 * 2 ** 20);
    await writer.abort();
    await until("it is removed", async () => (await parts(rig, "/data")).length === 0, 30_000);
  });

  await t.step("an endless body ends at the bound or the quota", async () => {
    await expect(200, put(rig, "/quota/volumes/data/bytes", "2MB\n"));
    for (const [line, status] of [["POST /api/v1/mkdir", 413], [`PUT ${A}`, 507]] as const) {
      const conn = await raw(rig, line, { "transfer-encoding": "chunked" });
      const chunk = new TextEncoder().encode(`1000\r\n${" ".repeat(4096)}\r\n`);
      const sending = new ReadableStream({ pull: (to) => to.enqueue(chunk) }).pipeTo(conn.writable).catch(
        () => {},
      );
      assert.match(await answerOf(conn, /"message"/), new RegExp(`^HTTP.1.1 ${status}`));
      await sending;
    }
    assert.deepEqual(await parts(rig, "/data"), []);
  });

  await t.step("a node that is killed in mid-upload drops a PUT, and resumes tus", async () => {
    const headers = { ...TUS, "upload-length": "10", "upload-metadata": `path ${btoa("/data/a")}` };
    const created = await rig.fetch("/api/v1/uploads", { method: "POST", headers });
    await expect(201, created);
    const url = created.headers.get("location")!;
    const hang = (at: number, body: string) =>
      raw(rig, `PATCH ${url}`, { ...TUS, "upload-offset": at, "content-length": 10 - at }, body);
    const patch = (at: number, body: string, token?: string) =>
      rig.fetch(url, { method: "PATCH", body, token, headers: { ...TUS, "upload-offset": `${at}` } });
    const offset = async () =>
      (await rig.fetch(url, { method: "HEAD", headers: TUS })).headers.get("upload-offset");
    const partsAre = (sizes: string) =>
      until(`parts of ${sizes}`, async () => `${await parts(rig, "/data")}` === sizes);
    using _put = await raw(rig, `PUT ${A}`, { "content-length": 99 }, "half");
    using _first = await hang(0, "0123");
    await partsAre("4,4");
    assert.equal(rig.node.stderr, "");
    await rig.restart();
    await partsAre("4");
    assert.equal(await offset(), "4");
    using _second = await hang(4, "45");
    await partsAre("6");
    await expect(404, patch(6, "6789", await rig.newToken({ scopes: ["/data:write"] })));
    await expect(409, patch(4, "456789"));
    await expect(413, patch(6, "6789x"));
    assert.equal(await get(rig, "/data/a"), "old");
    await expect(204, patch(6, "6789"));
    assert.equal(await offset(), "10");
    assert.equal(await get(rig, "/data/a"), "0123456789");
  });

  await t.step("a token's 257th unanswered request is refused, and another token is served", async () => {
    const token = await rig.newToken();
    const headers = { authorization: `Bearer ${token}`, "content-length": 99 };
    const uploadsAre = (count: number) =>
      until(`${count} uploads`, async () => (await parts(rig, "/data")).length === count, 60_000);
    {
      using uploads = new DisposableStack();
      for (let i = 0; i < 256; i++) uploads.use(await raw(rig, `PUT ${A}${i}`, headers, "half"));
      await uploadsAre(256);
      await expect(429, rig.fetch(A, { token }));
      await expect(200, rig.fetch(A));
    }
    await uploadsAre(0);
    await expect(200, rig.fetch(A, { token }));
  });

  await t.step("10,000 silent sockets are shed, and an upload goes on", async ({ name }) => {
    const limit = Number(/open files +(\d+)/.exec(Deno.readTextFileSync("/proc/self/limits"))![1]);
    if (!skipUnless(name, { isThere: () => limit > 11_000, reason: `ulimit -n is ${limit}` })) return;
    const upload = await raw(rig, `PUT ${A}`, { "content-length": 4001 }, "x".repeat(4000));
    await until("it has begun", async () => (await parts(rig, "/data")).length === 1);
    using sockets = new DisposableStack();
    for (let i = 0; i < 10_000; i++) {
      sockets.use(await Deno.connect({ hostname: "127.0.0.1", port: rig.port }));
      if (i % 100 === 0) await get(rig, "/data/a");
    }
    await until("most are closed", () => rig.node.descriptors() < 1000, 20_000);
    await upload.write(Uint8Array.of(0));
    assert.match(await answerOf(upload), /^HTTP.1.1 200/);
    assert.match(await answerOf(raw(rig, `GET ${A}`)), /^HTTP.1.1 200/);
  });
});

slow.test("HTTP gives up on slow heads and bodies, and survives running out of descriptors", async () => {
  const before = ["sh", "-c", 'ulimit -n 200 && exec "$@"', "sh"];
  await using rig = await HttpRig.start({ data: "folder", before, env: { LUX9_HTTP_PATIENCE_MS: "3000" } });
  const connect = () => Deno.connect({ hostname: "127.0.0.1", port: rig.port });
  const head = await connect();
  await head.write(new TextEncoder().encode("GET / HTTP/1.1\r\nx: "));
  const body = await raw(rig, `PUT ${FILES}/data/slow`, { "content-length": 1e6 });
  using cleanup = new DisposableStack();
  cleanup.adopt(
    setInterval(() => Promise.allSettled([head, body].map((conn) => conn.write(Uint8Array.of(97)))), 200),
    clearInterval,
  );
  assert.match(await answerOf(body), /^HTTP.1.1 408/);
  assert.doesNotMatch(await answerOf(head), /200/);
  assert.deepEqual([...Deno.readDirSync(rig.node.data())], []);

  await Promise.allSettled(Array.from({ length: 300 }, async () => cleanup.use(await connect())));
  await until("it serves again", () => get(rig, "/status").then(() => true, () => false), 20_000);
});

slow.test("a token's 129th download is refused, and another token is served", async () => {
  await using rig = await HttpRig.start({ data: "folder" });
  // Too large for the buffers of a socket.
  await expect(201, put(rig, "/data/large", new Uint8Array(32 << 20)));
  const token = await rig.newToken();
  const download = (as: string) => raw(rig, `GET ${FILES}/data/large`, { authorization: `Bearer ${as}` });
  const isServed = async (as: string) => (await answerOf(download(as), /\r\n/)).startsWith("HTTP/1.1 200");
  {
    using downloads = new DisposableStack();
    for (let i = 0; i < 128; i++) {
      const status = new Uint8Array(12);
      await downloads.use(await download(token)).read(status);
      assert.equal(new TextDecoder().decode(status), "HTTP/1.1 200");
    }
    assert.match(await answerOf(download(token)), /^HTTP.1.1 503[^]*128 downloads are under way/);
    assert.ok(await isServed(rig.token));
  }
  await until("the token may download again", () => isServed(token));
});
