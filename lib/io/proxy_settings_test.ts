import assert from "node:assert/strict";
import { configureWeb, webFetch, type WebSettings } from "./http_client.ts";
import { exemptionsOf, isExempt, parseProxy, proxyOfEnvironment, whyNeverMatches } from "./proxy_settings.ts";

const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen() {} };

async function fetchWith(settings: WebSettings, url: string): Promise<string> {
  configureWeb(() => Promise.resolve(settings));
  try {
    return await (await webFetch(url)).text();
  } finally {
    configureWeb(() => Promise.resolve({}));
  }
}

Deno.test("a proxy gets its login as it was typed", async () => {
  await using proxy = Deno.serve(
    LOOPBACK,
    ({ headers }) => new Response(Uint8Array.fromBase64(headers.get("proxy-authorization")!.slice(6))),
  );
  const typed = [
    "ann@corp.test:pw",
    "CORP\\ann:pw",
    "ann:^{|[/?#@:",
    "ann:123/x",
    "ann:100%",
    "änn:a b",
    ":pw",
  ];
  const logins = [...typed.map((one) => [one, one]), ["ann", "ann:"], ["ann%40corp:p%25w", "ann@corp:p%w"]];
  for (const [login, expected] of logins) {
    const settings = { proxy: `http://${login}@127.0.0.1:${proxy.addr.port}/` };
    assert.equal(await fetchWith(settings, "http://far.invalid/"), expected);
  }
});

Deno.test("an unusable proxy fails requests, also after a redirect, and exempt hosts are still reached", async () => {
  await using server = Deno.serve(
    LOOPBACK,
    ({ url }) => url.endsWith("/moved") ? Response.redirect("http://far.invalid/") : new Response("direct"),
  );
  const local = `http://127.0.0.1:${server.addr.port}`;
  const unusable = [
    "",
    "proxy:3128",
    "socks4://proxy",
    "http://ann:SECRET@",
    "http://ann:SECRET@proxy:99999",
    "http://proxy:0",
    "http://pro^xy",
    "http://ann:SECRET",
    "socks5://ann@proxy",
    "socks5://[::1]:1080",
  ];
  for (const proxy of unusable) {
    await assert.rejects(
      fetchWith({ proxy }, "https://far.invalid/"),
      /outbound.proxy cannot be used(?!.*SECRET)/,
    );
    assert.equal(await fetchWith({ proxy }, local), "direct");
  }
  await assert.rejects(
    fetchWith({ proxy: "socks4://proxy" }, `${local}/moved`),
    (thrown: Error) => /Not a directory/.test(`${thrown.cause ?? thrown}`),
  );
});

Deno.test("a proxy's port stays, even if it is that of HTTP", () => {
  assert.equal(parseProxy("SOCKS5://Proxy:80", ""), "socks5://proxy:80");
  assert.equal(parseProxy("https://[fd00::1]:8443/x", ""), "https://[fd00::1]:8443");
});

Deno.test("the first usable variable is the proxy, and unusable ones alone are an error", () => {
  const of = (variables: Record<string, string>) =>
    proxyOfEnvironment("https:", { get: (name) => variables[name] });
  assert.equal(of({ HTTP_PROXY: "http://other", HTTPS_PROXY: "" }), undefined);
  assert.equal(of({ https_proxy: "CORP\\ann:pw@proxy:3128" }), "http://CORP%5Cann:pw@proxy:3128");
  // GNOME sets all_proxy in this form.
  assert.equal(of({ all_proxy: "socks://proxy/", https_proxy: "http://proxy" }), "http://proxy");
  assert.match(`${of({ all_proxy: "socks://proxy/" })}`, /The variable all_proxy cannot be used/);
});

Deno.test("an entry of noProxy matches, or has a reason why it cannot", () => {
  const matching = {
    nas: "nas",
    corp: "files.corp",
    ".corp": "corp",
    "10.1.2.3/8": "10.9.9.9",
    "fd00::/8": "[fd12::1]",
    "192.0.2.1": "192.0.2.1",
  };
  for (const [entry, host] of Object.entries(matching)) {
    assert.equal(whyNeverMatches(entry), undefined, entry);
    assert.ok(isExempt(host, [entry]), entry);
    assert.ok(
      !["dynas", "notcorp", "11.0.0.1", "[fe00::1]"].some((other) => isExempt(other, [entry])),
      entry,
    );
  }
  for (const entry of ["nas:9000", "https://nas", "nas/x", "10.0.0.0/33", "192.168.", "10.0.0.1:80", "."]) {
    assert.ok(whyNeverMatches(entry), entry);
  }
});

Deno.test("a final dot makes no difference, in an entry of noProxy or in a URL", async () => {
  await using proxy = Deno.serve(LOOPBACK, () => new Response("proxy"));
  const settings = { proxy: `http://127.0.0.1:${proxy.addr.port}`, noProxy: ["."] };
  assert.equal(await fetchWith(settings, "http://far.invalid./"), "proxy");
  for (const entry of ["web.corp.test", "web.corp.test.", "corp.test", ".corp.test."]) {
    for (const host of ["web.corp.test", "web.corp.test."]) {
      assert.ok(isExempt(host, exemptionsOf([entry])), `${entry} for ${host}`);
    }
    assert.ok(!isExempt("notcorp.test.", exemptionsOf([entry])));
  }
  assert.deepEqual(exemptionsOf(["NAS., 10.0.0.1", "10.0.0.2."]), ["nas", "nas.", "10.0.0.1"]);
});
