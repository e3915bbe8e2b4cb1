import assert from "node:assert/strict";
import { S3 } from "./s3.ts";
import { UploadLimit } from "./upload_limit.ts";

Deno.test("UploadLimit paces concurrent uploads together, and each arrives whole with its length", async () => {
  const received: [string | null, Uint8Array][] = [];
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    received.push([request.headers.get("content-length"), await request.bytes()]);
    return new Response(null, { headers: { connection: "close" } });
  });
  const limit = new UploadLimit(() => ({ bytesPerSecond: 200_000, limitBuckets: true }));
  const endpoint = `http://127.0.0.1:${server.addr.port}`;
  const bytes = crypto.getRandomValues(new Uint8Array(60_000));
  const startMs = performance.now();
  await Promise.all(
    ["s3://one", "s3://two"].map((bucket) =>
      new S3({ bucket, endpoint, keys: { id: "id", secret: "secret" }, writer: "test" }, undefined, limit)
        .put("key", bytes, new AbortController().signal)
    ),
  );
  assert.ok(performance.now() - startMs >= 590);
  assert.deepEqual(received, [["60000", bytes], ["60000", bytes]]);
});

Deno.test("UploadLimit covers buckets only on request, and can exempt those in the LAN", async () => {
  const covers = (settings: object, host: string) =>
    new UploadLimit(() => ({ bytesPerSecond: 50_000, ...settings })).covers(new URL(`http://${host}`));
  assert.equal(await covers({}, "203.0.113.1"), false);
  assert.equal(await covers({ limitBuckets: true, limitLan: false }, "203.0.113.1"), true);
  assert.equal(await covers({ limitBuckets: true, limitLan: false }, "127.0.0.1"), false);
});
