import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { which } from "../interop/command.ts";
import { slow } from "../support/form.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { ALICE, answerOf, expect, FILES, get, names, parts, put, raw } from "./requests.ts";
import { HttpRig } from "./rig.ts";

const SESSION = "/api/v1/session";

Deno.test("who is asking by HTTP", async (t) => {
  await using rig = await HttpRig.start({ yaml: ALICE });
  await using tree = await Tree.dial(rig.node.socket);
  const home = ["--home", rig.node.home];
  for (const path of ["photos/a", "photos2/secret", "inbox/b"]) {
    await expect(201, put(rig, `/data/${path}`, path));
  }
  const scoped = { token: await rig.newToken({ scopes: ["/data/photos:read", "/data/inbox:write"] }) };
  const signIn = (token: string) => rig.fetch(SESSION, { method: "POST", token });

  await t.step("a token is kept hashed, and revoking ends its cookie and its streams", async () => {
    const { id, token } = JSON.parse(
      await ok(
        "token",
        "create",
        ...home,
        "--user",
        "alice",
        "--scope",
        "/data/photos:read",
        "--expires",
        "30d",
        "--json",
      ),
    );
    assert.ok(!(await Deno.readTextFile(`${rig.node.home}/http/tokens/${id}`)).includes(token.slice(-48)));
    await get(rig, "/data/photos/a", { headers: { authorization: `Basic ${btoa(`anyone:${token}`)}` } });
    const signedIn = await signIn(token);
    assert.match(await expect(200, signedIn), /"user":"alice"/);
    assert.match(signedIn.headers.get("set-cookie")!, /HttpOnly; SameSite=Strict/);
    const cookie = { token: null, headers: { cookie: signedIn.headers.get("set-cookie")!.split(";")[0] } };
    await get(rig, "/data/photos/a", cookie);
    await expect(403, rig.fetch(`${FILES}/data/inbox/b`, cookie));
    const events = await raw(rig, `GET ${FILES}/log/events`, { authorization: `Bearer ${token}` });
    await ok("token", "revoke", ...home, id);
    for (const init of [{ token }, cookie]) {
      assert.match(await expect(401, rig.fetch(`${FILES}/data/photos/a`, init)), /revoked/);
    }
    assert.match(await answerOf(events), /^HTTP.1.1 200/);
    assert.match((await lux9("token", "create", ...home, "--user", "alicia")).err, /no user alicia/);
  });

  await t.step("a ticket signs in once, and one for a browser only from that user's process", async () => {
    const token = (await rig.signInUrl()).split("#ticket=")[1];
    await expect(401, rig.fetch(`${FILES}/status`, { token }));
    await expect(200, signIn(token));
    await expect(401, signIn(token));
    for (const [uid, status] of [[Deno.uid()!, 200], [Deno.uid()! + 1, 401]]) {
      await expect(status, signIn((await rig.tokens.create({ kind: "ticket", uid })).text));
    }
  });

  await t.step({
    name: "a cookie that another user's server on localhost has received is useless to that user",
    ignore: Deno.uid() !== 0 || !which("curl"),
    async fn() {
      const signedIn = await signIn((await rig.signInUrl()).split("#ticket=")[1]);
      await expect(200, signedIn);
      const cookie = signedIn.headers.get("set-cookie")!.split(";")[0];
      async function answerTo(uid: number, path: string, header: string): Promise<string> {
        const args = ["-q", "-si", "--noproxy", "*", "-H", header, `http://localhost:${rig.port}${path}`];
        return new TextDecoder().decode((await new Deno.Command("curl", { args, uid }).output()).stdout);
      }
      for (const path of [`${FILES}/data/inbox/b`, SESSION]) {
        for (const header of [`cookie: ${cookie}`, `authorization: Bearer ${cookie.split("=")[1]}`]) {
          assert.match(await answerTo(0, path, header), /^HTTP.1.1 200/);
          assert.match(await answerTo(2001, path, header), /^HTTP.1.1 401.*another user/s);
        }
        assert.match(await answerTo(2001, path, `authorization: Bearer ${rig.token}`), /^HTTP.1.1 200/);
      }
    },
  });

  await t.step("a scope holds for paths, links, listings, search, snapshots and history", async () => {
    await tree.symlink("../photos2/secret", "/data/inbox/link");
    await ok("snapshot", "create", ...home, "data", "s");
    const version = async (path: string) => {
      await using file = await tree.walk(path);
      return `/snap/data/${
        JSON.parse(new TextDecoder().decode(await file.getxattr("lux9.history"))).versions[0].at
      }`;
    };
    for (const path of ["/snap/data/s/photos/a", await version("/data/photos/a")]) {
      assert.equal(await get(rig, path, scoped), "photos/a");
    }
    const outside = [
      "/data/photos2/secret",
      "/data/absent",
      "/data/inbox/link",
      "/snap/data/s/photos2/secret",
      await version("/data/photos2/secret"),
      "/snap/data/@diff/s/@now",
      "/status.json",
      "/log/audit",
    ];
    for (const path of outside) await expect(403, rig.fetch(FILES + path, scoped));
    for (
      const path of ["/data/photos/a", "/data/photos/new", "/data/inbox/link", "/ctl", "/translators/ctl"]
    ) {
      assert.match(await expect(403, put(rig, path, "x", scoped)), /no scope/);
    }
    await expect(
      403,
      rig.fetch("/api/v1/move", { ...scoped, json: { from: "/data/photos/a", to: "/data/inbox/a" } }),
    );
    await expect(403, rig.fetch(`${FILES}/data/inbox?recursive=true`, { ...scoped, method: "DELETE" }));
    const replaced = await version("/data/inbox/b");
    await expect(200, put(rig, "/data/inbox/b", "new", scoped));
    assert.equal(await get(rig, replaced, scoped), "inbox/b");
    await expect(201, put(rig, "/data/photos2/report", "draft"));
    const draft = await version("/data/photos2/report");
    await tree.writeFile("/data/photos2/report", "cleaned");
    const cleaned = await version("/data/photos2/report");
    await tree.rename("/data/photos2/report", "/data/photos/report");
    assert.equal(await get(rig, cleaned, scoped), "cleaned");
    await expect(403, rig.fetch(FILES + draft, scoped));
    await tree.remove("/data/photos/report");
    await expect(403, rig.fetch(FILES + draft, scoped));
    assert.deepEqual(await names(rig, "/", scoped), ["data"]);
    for (const dir of ["/data", "/snap/data/s"]) {
      assert.deepEqual(await names(rig, dir, scoped), ["inbox", "photos"]);
    }
    assert.doesNotMatch(await expect(200, rig.fetch("/api/v1/search?path=/&name=secret", scoped)), /secret/);
    await expect(404, rig.fetch(`${FILES}/data/owners-slip`));
    assert.doesNotMatch(await get(rig, "/log/errors", scoped), /owners-slip/);
  });

  await t.step("requests that fail at the same time each get their own reason", async () => {
    await Promise.all(Array.from({ length: 40 }, async (_, i) => {
      assert.match(
        await expect(403, rig.fetch(`${FILES}/zone${i}/f`, scoped)),
        new RegExp(`read /zone${i}:`),
      );
    }));
  });

  await t.step("a scope holds for events", async () => {
    const events = await rig.fetch(`${FILES}/log/events`, scoped);
    await tree.writeFile("/data/photos2/hidden", "x");
    await tree.rename("/data/photos2/hidden", "/data/photos/shown");
    let text = "";
    for await (const piece of events.body!.pipeThrough(new TextDecoderStream())) {
      if ((text += piece).includes("shown")) break;
    }
    assert.doesNotMatch(text, /hidden/);
  });

  await t.step("a scope holds for /x and recipes, also when the result is cached", async ({ name }) => {
    if (!skipUnless(name, WASMTIME)) return;
    await expect(201, put(rig, "/data/inbox/out.fn", "from: /data/photos2/secret\npipe: [head]\n", scoped));
    for (const path of ["/x/head/data/photos2/secret", "/data/inbox/out"]) {
      assert.equal(await get(rig, path), "photos2/secret");
      await expect(403, rig.fetch(FILES + path, scoped));
    }
    assert.equal(await get(rig, "/x/head/data/photos/a", scoped), "photos/a");
    const failed = await rig.fetch(`${FILES}/x/head:n=many/data/photos/a`, scoped);
    assert.match((await failed.json()).message, /many/);
    assert.match(
      (await (await rig.fetch(`${FILES}/x/gunzip/data/photos/a`, scoped)).json()).message,
      /gunzip/,
    );
  });

  await t.step("permissions, policies, quotas and the audit log see the token's user", async () => {
    const alice = { token: await rig.newToken({ user: "alice" }) };
    await tree.setattr("/data/inbox", { mode: 0o777 });
    await expect(403, put(rig, "/data/inbox/b", "x", alice));
    assert.match(await expect(201, put(rig, "/data/inbox/hers", "old", alice)), /"owner":"alice"/);
    const rules = [
      { deny: "read", who: "alice", path: "/data/photos", reason: "not for her" },
      { deny: "write", who: "alice", path: "/data/inbox/*.exe" },
    ];
    await expect(201, put(rig, "/policies/p.yaml", JSON.stringify({ rules })));
    assert.match(await expect(403, rig.fetch(`${FILES}/data/photos/a`, alice)), /not for her/);
    await expect(403, put(rig, "/data/inbox/a.exe", "x", alice));
    await expect(200, put(rig, "/quota/users/alice/bytes", "1kB\n"));
    await expect(507, put(rig, "/data/inbox/hers", "x".repeat(2000), alice));
    assert.equal(await get(rig, "/data/inbox/hers"), "old");
    await until(
      "the audit log has it",
      async () => /"alice".*"\/data\/inbox\/hers"/.test(await get(rig, "/log/audit")),
    );

    // She may write this file, but not replace it.
    await tree.setattr("/data/inbox/b", { mode: 0o666 });
    for (const mode of [0o1777, 0o755]) {
      await tree.setattr("/data/inbox", { mode });
      await expect(200, put(rig, "/data/inbox/b", String(mode), alice));
      assert.equal(await get(rig, "/data/inbox/b"), String(mode));
    }
    assert.deepEqual(await parts(rig, "/data/inbox"), []);
  });
});

slow.test("by HTTP the owner sees what other nodes export, and other users do not", async () => {
  const yaml = `${ALICE}\nmesh: {listen: ["tcp!127.0.0.1!0"], discover: false}`;
  await using alpha = await HttpRig.start({ yaml, data: "folder" });
  await using beta = await HttpRig.start({ yaml, data: "folder" });
  await expect(201, put(alpha, "/data/a", "from alpha"));
  await ok("mesh", "init", "lab", "--name", "alpha", "--home", alpha.node.home);
  const [invitation] = /lux9a\w{20,}/.exec(await ok("invite", "--home", alpha.node.home))!;
  await ok("join", invitation, "--name", "beta", "--home", beta.node.home);
  await ok("mesh", "allow", "beta", "/data", "--write", "--home", alpha.node.home);
  const path = `${FILES}/n/alpha/data/a`;
  await until(
    "beta reaches alpha",
    async () => await (await beta.fetch(path)).text() === "from alpha",
    20_000,
  );
  for (const grant of [{ user: "alice" }, { scopes: ["/data:write"] }]) {
    await expect(403, beta.fetch(path, { token: await beta.newToken(grant) }));
  }

  // A token with scopes on both nodes moves a folder between them.
  const token = await beta.newToken({ scopes: ["/data:write", "/n/alpha/data:write"] });
  await expect(201, put(beta, "/data/folder/b", "from beta"));
  const json = { from: "/data/folder", to: "/n/alpha/data/folder" };
  const moved = await beta.fetch("/api/v1/move", { token, json });
  assert.ok(moved.ok, await moved.text());
  assert.equal(await (await alpha.fetch(`${FILES}/data/folder/b`)).text(), "from beta");
});
