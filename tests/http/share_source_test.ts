import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { order } from "../../faces/client/control/mod.ts";
import { ok } from "../support/lux9_command.ts";
import { expect, put } from "./requests.ts";
import { HttpRig } from "./rig.ts";

Deno.test("a share link shows only what its maker shared", async (t) => {
  await using cleanUp = new AsyncDisposableStack();
  const disk = await Deno.realPath(await Deno.makeTempDir());
  cleanUp.defer(() => Deno.remove(disk, { recursive: true }));
  async function write(path: string, text: string): Promise<void> {
    await Deno.mkdir(`${disk}/${path.slice(0, path.lastIndexOf("/"))}`, { recursive: true });
    await Deno.writeTextFile(`${disk}/${path}`, text);
  }
  for (const path of ["one/f", "two/f", "pub/swapped/a", "pub/kept/a"]) await write(path, path);
  await using rig = await HttpRig.start({ yaml: `mounts: [{at: /s, host: ${disk}/one}]` });
  await using tree = await Tree.dial(rig.node.socket);
  const lux9 = (...words: string[]) => ok("--home", rig.node.home, ...words);
  const visit = (url: string) => rig.fetch(url, { token: null });
  const share = async (path: string, hidden = false): Promise<string> =>
    JSON.parse(await expect(201, rig.fetch("/api/v1/links", { json: { path, hidden } }))).url;

  await t.step("it leaves out the files that a rule keeps from anonymous clients", async () => {
    for (const name of ["open", "tax/2026", "diary", "staff", "made.src"]) {
      await expect(201, put(rig, `/data/ruled/${name}`, "text\n"));
    }
    await tree.writeFile("/data/ruled/quote.fn", "from: diary\npipe: [head]\n");
    await tree.writeFile("/data/ruled/made.fn", "from: made.src\npipe: [head]\n");
    const link = await share("/data/ruled");
    for (const name of ["quote", "made"]) assert.equal(await expect(200, visit(link + name)), "text\n");
    const rules = [
      { deny: "read", who: "none", path: ["/data/ruled", "/data/ruled/tax", "/data/ruled/made"] },
      { deny: "all", who: "everyone", path: "/**/diary" },
      { deny: "read", who: "everyone", except: "none", path: "/data/ruled/staff" },
      // The maker has named the folder itself.
      { deny: "read", who: "none", path: "/data" },
    ];
    await tree.writeFile("/policies/p.yaml", JSON.stringify({ rules }));
    for (const name of ["tax/2026", "tax/", "diary", "quote", "made"]) {
      const answer = await visit(link + name);
      await answer.body?.cancel();
      assert.equal(answer.ok, false, name);
    }
    for (const name of ["open", "staff"]) await expect(200, visit(link + name));
    for (const query of ["", "?zip"]) {
      const whole = await expect(200, visit(link + query));
      assert.match(whole, /staff/);
      assert.doesNotMatch(whole, /tax|diary(?!\n)/);
    }
    await expect(200, visit(`${await share("/data/ruled/tax")}2026`));
    await tree.writeFile("/policies/p.yaml", "rules: []");
  });

  await t.step("it ends when a synced folder's directory is replaced on the disk", async () => {
    const folder = (verb: string, ...rest: string[]) =>
      order(tree, [verb, `${disk}/pub`, ...rest], "/folders.ctl");
    await folder("add", "/data/pub", "both");
    await folder("wait");
    const swapped = await share("/data/pub/swapped");
    const kept = await share("/data/pub/kept");
    await folder("pause");
    await Deno.rename(`${disk}/pub/swapped`, `${disk}/away`);
    for (const name of ["swapped", "kept"]) await write(`pub/${name}/b`, "new");
    await folder("resume");
    await folder("wait");
    assert.equal(await tree.readText("/data/pub/swapped/b"), "new");
    await expect(404, visit(`${swapped}b`));
    await expect(200, visit(`${kept}b`));
    await folder("rm");
    await expect(404, visit(`${swapped}b`));
  });

  await t.step("it ends when its mount names another source", async () => {
    const url = await share("/s/f");
    await write("one/f.new", "saved");
    await Deno.rename(`${disk}/one/f.new`, `${disk}/one/f`);
    await lux9("apply");
    await expect(200, visit(url));
    const yaml = `${rig.node.home}/lux9.yaml`;
    await Deno.writeTextFile(yaml, (await Deno.readTextFile(yaml)).replace(`${disk}/one`, `${disk}/two`));
    await lux9("apply");
    assert.equal(await tree.readText("/s/f"), "two/f");
    await expect(404, visit(url));
  });

  await t.step("it ends with its volume", async () => {
    await lux9("volume", "create", "y");
    await expect(201, put(rig, "/vol/y/f", "old"));
    const url = await share("/vol/y/f");
    await expect(200, visit(url));
    await lux9("unmount", "/vol/y");
    await lux9("volume", "rm", "y", "--yes");
    await lux9("volume", "create", "y");
    await expect(201, put(rig, "/vol/y/f", "new"));
    await expect(404, visit(url));
  });

  await t.step("its archive names no symlink", async () => {
    await expect(201, put(rig, "/data/site/a", "plain\n"));
    await tree.symlink("/data/elsewhere", "/data/site/way");
    assert.doesNotMatch(await expect(200, visit(`${await share("/data/site")}?zip`)), /site\/way|elsewhere/);
  });

  await t.step("a recipe reads no hidden file for it", async () => {
    await expect(201, put(rig, "/data/site/.env", "secret\n"));
    await expect(201, put(rig, "/data/site/env.fn", "from: .env\npipe: [head]\n"));
    await expect(201, put(rig, "/data/site/top.fn", 'from: "a*"\npipe: [head]\n'));
    assert.equal(await expect(200, visit(`${await share("/data/site", true)}env`)), "secret\n");
    const url = await share("/data/site");
    assert.equal(await expect(200, visit(`${url}top`)), "plain\n");
    await expect(403, visit(`${url}env`));
  });
});
