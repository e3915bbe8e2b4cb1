import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { ShareLinks, tokenOfLink } from "../../faces/access/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { ok } from "../support/lux9_command.ts";
import { ALICE, expect, FILES, put } from "./requests.ts";
import { HttpRig } from "./rig.ts";
import { LAUNCHER } from "../../os/mod.ts";

const UNPACK = `import sys, json, zipfile, hashlib
z = zipfile.ZipFile(sys.argv[1])
print(json.dumps({i.filename: z.read(i).decode() if i.file_size < 999 else i.file_size for i in z.infolist()}))`;

/** The members as Python reads them: the text of small ones, and the size of others. It checks their sums. */
async function unpacked(rig: HttpRig, answer: Promise<Response>): Promise<Record<string, string | number>> {
  const path = `${rig.node.home}/got.zip`;
  await Deno.writeFile(path, await (await answer).bytes());
  const { stdout, stderr } = await new Deno.Command("python3", { args: ["-c", UNPACK, path] }).output();
  assert.equal(new TextDecoder().decode(stderr), "");
  return JSON.parse(new TextDecoder().decode(stdout));
}

Deno.test("zip archives and share links", async (t) => {
  await using rig = await HttpRig.start({ yaml: ALICE });
  await using tree = await Tree.dial(rig.node.socket);
  const files = {
    "trip/<b>ä.txt": "first",
    "trip/day/long.txt": "again ".repeat(1000),
    "trip/film.bin": "x".repeat(1_200_000),
    "trip/mine.txt": "private",
    "outside.txt": "outside",
  };
  for (const [name, text] of Object.entries(files)) await expect(201, put(rig, `/data/${name}`, text));
  await tree.setattr("/data/trip/mine.txt", { mode: 0o600 });
  await tree.symlink("/x/head:1/data/trip", "/data/trip/way");
  const alice = await rig.newToken({ user: "alice" });
  const visit = (url: string) => rig.fetch(url, { token: null, headers: { "sec-fetch-site": "cross-site" } });
  const share = async (json: object, token = rig.token) =>
    JSON.parse(await expect(201, rig.fetch("/api/v1/links", { json, token })));
  const listed = async (token: string): Promise<string[]> =>
    (await (await rig.fetch("/api/v1/links", { token })).json()).links.map(({ id }: { id: string }) => id);

  await t.step("an archive has the folder, and names the files that its user may not read", async () => {
    assert.deepEqual(await unpacked(rig, rig.fetch("/api/v1/zip?path=/data/trip", { token: alice })), {
      "trip/": "",
      "trip/<b>ä.txt": "first",
      "trip/day/": "",
      "trip/day/long.txt": 6000,
      "trip/film.bin": 1_200_000,
      "trip/way": "/x/head:1/data/trip",
      "LEFT OUT OF THIS ARCHIVE.txt": "trip/mine.txt: Permission denied\n",
    });
    await expect(400, rig.fetch("/api/v1/zip?path=/"));
    await expect(409, rig.fetch("/api/v1/zip?path=/data/outside.txt"));
  });

  await t.step("a selection is for its own token", async () => {
    const select = (...names: string[]) => rig.fetch("/api/v1/zip", { json: { path: "/data/trip", names } });
    const { url } = JSON.parse(await expect(200, select("day", "mine.txt")));
    const members = Object.keys(await unpacked(rig, rig.fetch(url)));
    assert.deepEqual(members, ["trip/", "trip/day/", "trip/day/long.txt", "trip/mine.txt"]);
    await expect(404, rig.fetch(url, { token: alice }));
    await expect(400, select(".."));
  });

  await t.step("a link shows its folder with its maker's rights, and nothing else", async () => {
    const { id, url } = await share({ path: "/data/trip" }, alice);
    const page = await expect(200, visit(url));
    assert.ok(page.includes("&lt;b&gt;ä.txt") && !page.includes("<b>") && !page.includes("/data"), page);
    assert.equal(await expect(200, visit(`${url}%3Cb%3E%C3%A4.txt`)), "first");
    assert.ok("day/long.txt" in await unpacked(rig, visit(`${url}day/?zip`)));
    assert.doesNotMatch(await expect(403, visit(`${url}mine.txt`)), /alice|data/);
    await expect(404, visit(`${url}way`));
    assert.notEqual((await visit(`${url}way/day/long.txt`)).status, 200);
    await expect(405, rig.fetch(`${url}new.txt`, { token: null, method: "PUT", body: "new" }));
    await expect(401, rig.fetch(`${FILES}/data/trip/film.bin`, { token: tokenOfLink(url) }));
    await expect(204, rig.fetch(`/api/v1/links/${id}`, { token: alice, method: "DELETE" }));
    assert.match(await expect(404, visit(url)), /expired, or was revoked/);
  });

  await t.step("a link gives no more than its token, and ends with it", async () => {
    const expires = new Date(Date.now() + 3_600_000);
    const token = await rig.newToken({ scopes: ["/data/trip:read"], expires });
    await expect(403, rig.fetch("/api/v1/links", { token, json: { path: "/data" } }));
    await expect(403, rig.fetch("/api/v1/links", { token: alice, json: { path: "/data/trip/mine.txt" } }));
    await expect(
      400,
      rig.fetch("/api/v1/links", { json: { path: "/data", expires: "2020-01-01T00:00:00Z" } }),
    );
    const owners = await share({ path: "/data" });
    const link = await share({ path: "/data/trip/mine.txt" }, token);
    assert.equal(link.expires, expires.toISOString());
    assert.deepEqual([await listed(token), await listed(alice)], [[link.id], []]);
    await expect(404, rig.fetch(`/api/v1/links/${owners.id}`, { token, method: "DELETE" }));
    assert.equal(await expect(200, visit(`${link.url}mine.txt`)), "private");
    await expect(404, visit(`${link.url}film.bin`));
    await rig.tokens.revoke(token.slice(5, 17));
    await expect(404, visit(link.url));
    assert.deepEqual(await listed(rig.token), [owners.id]);
  });

  await t.step("a link to a folder leaves out hidden files, unless its maker includes them", async () => {
    for (const name of ["a", ".env", "in/.git/config"]) {
      await expect(201, put(rig, `/data/site/${name}`, "x"));
    }
    const { url } = await share({ path: "/data/site" });
    assert.doesNotMatch(await expect(200, visit(url)), /\.env/);
    for (const name of [".env", "%2Eenv?thumbnail", "in/.git/config", "in/.git/?zip"]) {
      await expect(404, visit(url + name));
    }
    assert.deepEqual(Object.keys(await unpacked(rig, visit(`${url}?zip`))).sort(), [
      "site/",
      "site/a",
      "site/in/",
    ]);
    const whole = await ok("--home", rig.node.home, "share-link", "/data/site", "--hidden");
    await expect(200, visit(`${new URL(whole.trim()).pathname}.env`));
    await expect(200, visit(`${(await share({ path: "/data/site", hidden: true })).url}in/.git/config`));
    await expect(200, visit((await share({ path: "/data/site/.env" })).url));
  });

  await t.step("a link to a folder ends with that folder, and one to a file survives a save", async () => {
    for (const name of ["scans/a", "tax/a", "note", "note.new"]) {
      await expect(201, put(rig, `/data/${name}`, name));
    }
    const folder = await share({ path: "/data/scans" });
    const file = await share({ path: "/data/note" });
    await tree.rename("/data/note.new", "/data/note");
    assert.equal(await expect(200, visit(file.url)), "note.new");
    await tree.remove("/data/scans/a");
    await expect(200, visit(folder.url));
    await tree.remove("/data/scans");
    await tree.rename("/data/tax", "/data/scans");
    await expect(404, visit(`${folder.url}a`));
    assert.match(await expect(200, rig.fetch("/api/v1/links?path=/data/scans")), /"isMissing":true/);
    await tree.remove("/data/note");
    await tree.rename("/data/scans", "/data/note");
    await expect(404, visit(`${file.url}a`));
  });

  await t.step("an expired link is refused", async () => {
    const { tokens } = new ShareLinks(httpFolder(rig.node.home));
    for (const [ms, status] of [[60_000, 200], [-1, 404]]) {
      const expires = new Date(Date.now() + ms).toISOString();
      const { text } = await tokens.create({
        kind: "link",
        scopes: [{ path: "/data", write: false }],
        expires,
      });
      await expect(
        status,
        visit(`/link/${Uint8Array.fromHex(text.slice(5)).toBase64({ alphabet: "base64url" })}`),
      );
    }
  });

  await t.step("commands make, list and revoke links", async () => {
    const run = (...words: string[]) => ok("--home", rig.node.home, "share-link", ...words);
    const url = (await run("/data/outside.txt", "--expires", "1h")).trim();
    const file = await visit(new URL(url).pathname);
    assert.equal(await file.text(), "outside");
    assert.match(file.headers.get("content-disposition")!, /outside\.txt/);
    assert.match(await run("ls"), /\(owner\) .* \/data\/outside.txt/);
    await run("revoke", url);
    await expect(404, visit(new URL(url).pathname));
  });

  await t.step("a terminal learns when a link expires, also if the link goes into a pipe", async () => {
    const line = '"$0" --home "$1" share-link /data/outside.txt | cat';
    const args = [
      "-c",
      "import pty, sys; pty.spawn(sys.argv[1:])",
      "sh",
      "-c",
      line,
      LAUNCHER,
      rig.node.home,
    ];
    const { stdout } = await new Deno.Command("python3", { args, stdin: "null" }).output();
    assert.match(new TextDecoder().decode(stdout), /Expires: \d{4}-/);
  });

  await t.step("a link whose file is gone is revoked, also beside a mistyped id", async () => {
    const { id, url } = await share({ path: "/data/outside.txt" });
    await tree.remove("/data/outside.txt");
    await assert.rejects(ok("share-link", "revoke", "typo", id, "--home", rig.node.home), /typo/);
    await tree.writeFile("/data/outside.txt", "new");
    await expect(404, visit(url));
  });

  await t.step(
    "tokens and links end with their user, and lists leave them out, like expired ones",
    async () => {
      const { home } = rig.node;
      const { id, url } = await share({ path: "/data/trip" }, alice);
      const expired = await rig.newToken({ expires: new Date(0) });
      Deno.writeTextFileSync(
        `${home}/lux9.yaml`,
        Deno.readTextFileSync(`${home}/lux9.yaml`).replace(ALICE, ""),
      );
      assert.match(await ok("token", "ls", "--home", home), /alice/);
      await tree.writeFile("/configuration/ctl", "apply\n");
      assert.match(await expect(401, rig.fetch("/api/v1/links", { token: alice })), /removed user alice/);
      await expect(404, visit(url));
      assert.ok(!(await listed(rig.token)).includes(id));
      for (const command of ["token", "share-link"]) {
        assert.doesNotMatch(
          await ok(command, "ls", "--home", home),
          new RegExp(`alice|${expired.slice(5, 17)}`),
        );
      }
    },
  );
});
