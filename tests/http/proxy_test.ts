// The quick tier's round trip through HTTP.
import assert from "node:assert/strict";
import { parseHttpListen } from "../../node/config/mod.ts";
import { expect } from "./requests.ts";
import { HttpRig } from "./rig.ts";

Deno.test("below a proxy's path, every URL that the node gives has that path", async () => {
  await using rig = await HttpRig.start({
    data: "folder",
    httpOptions: ",behind-proxy,name=files.test,path=/my/files/",
  });
  const base = "/my/files";
  assert.match(await rig.signInUrl(), /^https:..files.test.my.files.#ticket/);
  const bare = await rig.fetch(base, { redirect: "manual" });
  await expect(308, bare);
  assert.equal(bare.headers.get("location"), `${base}/`);
  // Some proxies pass the path on, and some remove it.
  for (const passed of [base, ""]) {
    const header = async (status: number, name: string, path: string, init = {}) => {
      const response = await rig.fetch(passed + path, init);
      await expect(status, response);
      return response.headers.get(name)!;
    };
    const dav = (status: number, method: string, path: string, headers?: HeadersInit, body?: string) =>
      expect(status, rig.fetch(`${passed}/dav/data${path}`, { method, headers, body }));
    for (const page of ["/", "/api"]) {
      const html = await expect(200, rig.fetch(passed + page));
      for (const [, address] of html.matchAll(/(?:href|src)="(?!data:)(.*?)"/g)) {
        const { pathname } = new URL(address, rig.url + base + page);
        assert.ok(pathname.startsWith(`${base}/`), address);
        await expect(200, rig.fetch(pathname));
      }
    }
    assert.match(await header(200, "content-security-policy", "/"), /script-src( [^ ]+.my.files.app.)+;/);
    assert.deepEqual((await (await rig.fetch(`${passed}/api/openapi.json`)).json()).servers, [{ url: base }]);
    assert.match(
      await header(200, "set-cookie", "/api/v1/session", { method: "POST" }),
      /^__Secure-.*Path=.my.files.;/,
    );
    const headers = {
      "tus-resumable": "1.0.0",
      "upload-length": "1",
      "upload-metadata": `path ${btoa("/data/t")}`,
    };
    assert.match(
      await header(201, "location", "/api/v1/uploads", { method: "POST", headers }),
      /^.my.files.api/,
    );

    const lockInfo =
      '<lockinfo xmlns="DAV:"><lockscope><shared/></lockscope><locktype><write/></locktype></lockinfo>';
    const [, token] = /(opaquelocktoken:[^<]+).*>.my.files.dav.data.a</.exec(
      await dav(201, "LOCK", "/a", {}, lockInfo),
    )!;
    assert.match(await dav(423, "DELETE", "/a"), />.my.files.dav.data.a</);
    await dav(201, "MOVE", "/a", {
      If: `<${base}/dav/data/a> (<${token}>)`,
      Destination: `${rig.url}${base}/dav/data/b`,
    });
    assert.match(await dav(207, "PROPFIND", "", { Depth: "1" }), />.my.files.dav.data.b</);
    await dav(204, "DELETE", "/b");
  }
});

Deno.test("a proxy can name its path in X-Forwarded-Prefix", async () => {
  await using rig = await HttpRig.start({ data: "folder" });
  const ask = (prefix: string) =>
    rig.fetch("/dav/data", { method: "PROPFIND", headers: { Depth: "0", "X-Forwarded-Prefix": prefix } });
  assert.match(await expect(207, ask("/files")), />.files.dav.data.</);
  for (const prefix of ["//elsewhere.test", '/"><b', "/a/..", "/dav"]) {
    await expect(400, ask(prefix));
    assert.throws(() => parseHttpListen(`80,behind-proxy,name=a,path=${prefix}`), /must be a path/);
  }
});
