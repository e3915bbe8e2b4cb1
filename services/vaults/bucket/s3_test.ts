import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { configureWeb } from "../../../lib/io/http_client.ts";
import { type BucketSettings, OBJECT_BYTES_MAX } from "../store/mod.ts";
import { S3 } from "./s3.ts";

const PACK = new Uint8Array(randomBytes(1_000_003));
const { signal } = new AbortController();

type Answer = (response: ServerResponse, request: IncomingMessage, body: Uint8Array) => void;

/** Runs `use` with a server that gives these answers in turn: first as the provider, and then as a proxy before it. */
async function withAnswers(answers: readonly Answer[], use: (s3: S3) => Promise<void>): Promise<void> {
  for (const isProxy of [false, true]) {
    let count = 0;
    const server = createServer(async (request, response) => {
      const body = await buffer(request);
      assert.equal(request.url!.startsWith("http://bucket.test/"), isProxy);
      response.setHeader("etag", '"1"');
      answers[count++](response, request, new Uint8Array(body));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    configureWeb(() => Promise.resolve(isProxy ? { proxy: address } : {}));
    try {
      const endpoint = isProxy ? "http://bucket.test" : address;
      await use(
        new S3({ bucket: "s3://b", endpoint, keys: { id: "id", secret: "secret" } } as BucketSettings),
      );
      assert.equal(count, answers.length);
    } finally {
      configureWeb(() => Promise.resolve({}));
      server.closeAllConnections();
      await once(server.close(), "close");
    }
  }
}

const toRegion = (status: number): Answer => (response) =>
  response.writeHead(status, { "x-amz-bucket-region": `region-${status}`, location: "/elsewhere" }).end();
const whole: Answer = (response) => response.writeHead(200, { "content-length": PACK.length }).end(PACK);

Deno.test("a pack is uploaded with its length and hash, also through a proxy and after redirects", () => {
  const stored: Answer = (response, { headers, url }, body) => {
    assert.match(url!, /\/b\/pack$/);
    assert.match(headers.authorization!, /region-307/);
    assert.equal(headers["content-length"], String(PACK.length));
    assert.equal(headers["x-amz-content-sha256"], hash("sha256", PACK));
    assert.equal(hash("sha256", body), hash("sha256", PACK));
    response.end();
  };
  return withAnswers([toRegion(301), toRegion(307), stored], async (s3) => {
    assert.ok(await s3.put("pack", PACK, signal));
  });
});

Deno.test("a pack is downloaded whole, however a proxy frames it, after a redirect, and after a reply was cut short", () => {
  const chunked: Answer = (response) => response.write(PACK, () => response.end());
  const cut: Answer = (response) =>
    response.writeHead(200, { "content-length": PACK.length }).write(
      PACK.subarray(9),
      () => response.destroy(),
    );
  return withAnswers([whole, chunked, toRegion(301), whole, cut, whole], async (s3) => {
    for (let i = 0; i < 4; i++) {
      assert.equal(hash("sha256", (await s3.get("pack", signal))!.bytes), hash("sha256", PACK));
    }
  });
});

Deno.test("an object that is larger than any that is written counts as empty", () => {
  const huge: Answer = (response) => response.end(new Uint8Array(OBJECT_BYTES_MAX + 1));
  return withAnswers([huge], async (s3) => assert.equal((await s3.get("pack", signal))?.bytes.length, 0));
});

Deno.test("an upload is repeated if its reply has the status 200 and an error as its body", () => {
  const failed: Answer = (response) => response.end("<Error><Code>InternalError</Code></Error>");
  const stored: Answer = (response) => response.end();
  return withAnswers([failed, stored], async (s3) => assert.ok(await s3.put("pack", PACK, signal)));
});
