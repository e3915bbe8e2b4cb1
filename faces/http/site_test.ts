import assert from "node:assert/strict";
import { checkOrigin } from "./site.ts";

Deno.test("behind a proxy, only the Host header and the listener say which origin is the node's", () => {
  const origins = [
    "https://a.test",
    "https://a.test:9443",
    "https://a.test:1",
    "http://a.test",
    "https://b.test",
    "null",
  ];
  for (
    const [host, proxyPort, own] of [
      ["a.test", undefined, "https://a.test"],
      ["a.test:443", undefined, "https://a.test"],
      ["a.test:9443", undefined, "https://a.test:9443"],
      ["a.test", 9443, "https://a.test:9443"],
      ["127.0.0.1:8090", undefined, "https://a.test"],
      ["127.0.0.1:8090", 9443, "https://a.test:9443"],
    ] as const
  ) {
    const site = { names: ["a.test"], isSecure: true, port: 8090, proxyPort, base: "", assign() {} };
    for (const origin of origins) {
      for (const relation of ["same-origin", "same-site"]) {
        const headers = {
          origin,
          "sec-fetch-site": relation,
          "x-forwarded-host": origin.replace(/.*\//, ""),
        };
        const check = () => checkOrigin(new Request(`http://${host}/`, { headers }), site);
        if (origin === own && relation === "same-origin") check();
        else assert.throws(check, /other sites/);
      }
    }
  }
});
