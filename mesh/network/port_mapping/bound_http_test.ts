import assert from "node:assert/strict";
import http from "node:http";
import https from "node:https";
import { boundHttp } from "./bound_http.ts";

/** As the library reads a device's description. */
function describe(url: string): Promise<number> {
  return new Promise((resolve, reject) => {
    http.request(new URL(url), {}).on("error", reject).on("response", (reply) => {
      let bytes = 0;
      reply.on("data", (chunk) => bytes += chunk.length).on("error", reject).on("end", () => resolve(bytes));
    }).end();
  });
}

Deno.test("boundHttp: refuses long replies, redirects and other hosts", async () => {
  let requests = 0;
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
    requests++;
    const path = new URL(url).pathname.slice(1);
    return path === "moved" ? Response.redirect(new URL("/10", url)) : new Response("x".repeat(Number(path)));
  });
  const base = `http://127.0.0.1:${server.addr.port}`;
  const before = [http.request, https.request, fetch] as const;
  let isAllowed = true;
  boundHttp(() => isAllowed);
  try {
    const act = async (url: string) => (await (await fetch(url)).text()).length;
    await assert.rejects(act(`${base}/moved`));
    for (const read of [describe, act]) {
      isAllowed = true;
      assert.equal(await read(`${base}/1000`), 1000);
      await assert.rejects(read(`${base}/1000000`), /more than 262144 bytes/);
      isAllowed = false;
      requests = 0;
      await assert.rejects(read(`${base}/1000`), /no HTTP server of another machine/);
      assert.equal(requests, 0);
    }
  } finally {
    [http.request, https.request, globalThis.fetch] = before;
  }
});
