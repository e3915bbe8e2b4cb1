import assert from "node:assert/strict";
import { configureWeb } from "../../../lib/io/http_client.ts";
import { webSource } from "../../../node/releases/repository/web_source.ts";
import { request } from "../../notify/deliver.ts";

const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen() {} };
const PAGE = "<html><head><title>Not for you</title></head><body><h1>Sorry</h1></body></html>";

/** The errors of a notification and of a download. */
async function errorsOf(url: string, proxyPort: number): Promise<string[]> {
  configureWeb(() => Promise.resolve({ proxy: `http://ann:SECRET@127.0.0.1:${proxyPort}` }));
  const results = await Promise.allSettled([
    request(url, undefined, new AbortController().signal),
    Array.fromAsync(webSource(url).read("index")),
  ]);
  configureWeb(() => Promise.resolve({}));
  return results.map((result) => result.status === "rejected" ? result.reason.message : "no error");
}

function closedPort(): number {
  using listener = Deno.listen(LOOPBACK);
  return listener.addr.port;
}

Deno.test("a proxy that is down is named, unless the request went past it", async () => {
  const port = closedPort();
  for (const error of await errorsOf("http://far.invalid", port)) {
    assert.match(error, new RegExp(`through the proxy 127.0.0.1:${port}`));
    assert.match(error, /connection refused/i);
    assert.doesNotMatch(error, /SECRET/);
  }
  for (const error of await errorsOf(`http://127.0.0.1:${port}`, port)) assert.doesNotMatch(error, /proxy/);
});

Deno.test("a proxy that refuses the login is named, without its page or the password", async () => {
  for (const status of [401, 407]) {
    await using proxy = Deno.serve(LOOPBACK, () => new Response(PAGE, { status }));
    const { port } = proxy.addr;
    for (const url of ["http://far.invalid", "https://far.invalid"]) {
      for (const error of await errorsOf(url, port)) {
        assert.match(error, new RegExp(`proxy 127.0.0.1:${port}`));
        assert.doesNotMatch(error, /SECRET|</);
        if (status === 407) assert.match(error, /check the user and password in outbound.proxy/);
      }
    }
  }
});
