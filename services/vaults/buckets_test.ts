import assert from "node:assert/strict";
import { Buckets } from "./buckets.ts";

const EMPTY_LISTING = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";

Deno.test("options that a command leaves out keep a bucket's stored settings", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  await using provider = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(EMPTY_LISTING),
  );
  const bucket = "s3://backups/home";
  const settings = { endpoint: `http://127.0.0.1:${provider.addr.port}`, keys: { id: "a", secret: "b" } };
  const options = { volumes: [], signal: new AbortController().signal };
  await new Buckets(`${folder}/buckets`).learn(bucket, settings, { ...options, use: "restore" });

  const later = new Buckets(`${folder}/buckets`);
  await later.learn(bucket, { endpoint: undefined, keys: undefined }, { ...options, use: "check" });
  assert.equal(later.requestsOf({ bucket }), 1);
});

Deno.test("a session token is sent, unless the keys work only without it", async () => {
  let wanted: string | null = "token";
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ headers }) =>
      headers.get("x-amz-security-token") === wanted
        ? new Response("<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>")
        : new Response("<Error><Code>ExpiredToken</Code></Error>", { status: 400 }),
  );
  const bucket = "s3://With-Capitals";
  const settings = {
    endpoint: `http://127.0.0.1:${server.addr.port}`,
    keys: { id: "key-id", secret: "secret", token: "token" },
  };
  const buckets = new Buckets("/nonexistent/buckets");
  const learn = () =>
    buckets.learn(bucket, settings, { use: "check", volumes: [], signal: new AbortController().signal });
  for (wanted of ["token", null]) {
    await learn();
    assert.equal((await buckets.client({ bucket })).settings.keys.token ?? null, wanted);
  }
  wanted = "a newer one";
  await assert.rejects(learn(), /temporary keys \(400 ExpiredToken\)/);
});
