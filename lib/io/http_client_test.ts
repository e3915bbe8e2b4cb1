import assert from "node:assert/strict";

const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen() {} };

Deno.test("webFetch: loopback is asked directly, also after a redirect, and other hosts by the proxy", async () => {
  await using server = Deno.serve(LOOPBACK, () => new Response("direct"));
  const local = `http://127.0.0.1:${server.addr.port}/`;
  await using proxy = Deno.serve(
    LOOPBACK,
    ({ url }) => url.endsWith("/moved") ? Response.redirect(local) : new Response("proxy"),
  );
  const urls = [
    local,
    `http://localhost:${server.addr.port}/`,
    "http://far.invalid/moved",
    "http://far.invalid/",
  ];
  const script = `
    import { webFetch } from "./http_client.ts";
    for (const url of ${JSON.stringify(urls)}) console.log(await (await webFetch(url)).text());
    console.log(Deno.env.get("NO_PROXY"));`;
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", script],
    cwd: import.meta.dirname,
    env: {
      ALL_PROXY: `http://127.0.0.1:${proxy.addr.port}`,
      HTTP_PROXY: `http://127.0.0.1:${proxy.addr.port}`,
      NO_PROXY: "near.invalid",
    },
    stderr: "inherit",
  }).output();
  assert.equal(new TextDecoder().decode(stdout), "direct\ndirect\ndirect\nproxy\nnear.invalid\n");
});
