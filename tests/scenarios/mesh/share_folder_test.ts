/** Copies into a shared volume follow `.lux9ignore`, and the commands say what has happened to a node. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { filesIn } from "../../folders/synced_folder.ts";
import { IS_SHORT } from "../../support/form.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { until } from "../../support/slowness.ts";

const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false, relay: false}\n';

const SHOWN = {
  ".lux9ignore": ".env\nbuild/\n*.idx\n*-journal\n",
  ".git/objects/pack/pack-1.idx": "history",
  "sub/.lux9ignore": "/key\n!.env\n",
  "sub/.env": "public",
};
const IGNORED = { ".env": "private", "build/out": "private", "my-journal": "private", "sub/key": "private" };

Deno.test("sharing between two nodes", (t) =>
  inFolder(async (top) => {
    await using alpha = await TestNode.start({ yaml, data: "volume" });
    await using beta = await TestNode.start({ yaml, data: "volume" });
    const on = ({ home }: TestNode, ...words: string[]) => ok(...words, "--home", home);
    const tryOn = ({ home }: TestNode, ...words: string[]) => lux9(...words, "--home", home);
    const filesOf = async (node: TestNode, volume: string) => {
      await on(node, "get", "-r", `/vol/${volume}`, `${top}/got-${volume}`);
      return filesIn(`${top}/got-${volume}`);
    };
    const folder = `${top}/c`;
    for (const [path, text] of Object.entries({ ...SHOWN, ...IGNORED })) {
      Deno.mkdirSync(dirname(`${folder}/${path}`), { recursive: true });
      Deno.writeTextFileSync(`${folder}/${path}`, text);
    }
    await on(alpha, "mesh", "init", "lab", "--name", "alpha");
    await on(beta, "join", (await on(alpha, "invite")).trim(), "--name", "beta");

    await t.step("a one-time copy leaves out ignored files", async () => {
      const out = await on(alpha, "share", folder, "--with", "beta");
      assert.deepEqual(await filesOf(alpha, "c"), SHOWN);
      assert.match(out, /Left out 4 names/);
    });

    if (IS_SHORT) return;

    await t.step("a merge leaves them out too", async () => {
      await on(alpha, "volume", "create", "m");
      await on(alpha, "share", "m");
      await on(beta, "volume", "create", "m");
      await on(
        beta,
        "put",
        "-r",
        ...[...Deno.readDirSync(folder)].map(({ name }) => `${folder}/${name}`),
        "/vol/m",
      );
      const out = await on(beta, "subscribe", "m", "--merge");
      assert.deepEqual(await filesOf(beta, "m"), SHOWN);
      assert.match(out, /Left out 4 names/);
    });

    await t.step("--in-place refuses before any change, unless --local covers them", async () => {
      const shared = await tryOn(alpha, "share", folder, "--in-place", "--as", "p", "--local", "build");
      assert.equal(shared.code, 1);
      assert.match(shared.err, /: \.env, my-journal, sub.key\. .*--sync.*--local.*\.lux9ignore/);
      assert.doesNotMatch(await on(alpha, "volume", "ls"), /vol.p\b/);
      const taken = await tryOn(beta, "subscribe", "c", "--in-place", folder);
      assert.match(taken.err, /: \.env, build, my-journal, sub.key\. /);
      assert.doesNotMatch(await on(beta, "volume", "ls"), /vol.c\b/);
    });

    await t.step("only the owner and an admin can share a volume again", async () => {
      await on(beta, "share", "data");
      await on(beta, "share", "data");
      await until(
        "alpha subscribes",
        async () => (await tryOn(alpha, "subscribe", "data", "--as", "d")).code === 0,
      );
      await on(alpha, "share", "d");
      assert.match(
        (await tryOn(beta, "share", "m")).err,
        /shared already, and only its owner alpha or an admin/,
      );
      await on(alpha, "share", "m", "--with", "alpha");
      await until("beta is refused", async () => {
        const { code, err } = await tryOn(beta, "share", "m");
        return code === 1 && /not shared with this node.*alpha/.test(err);
      });
    });

    await t.step("invite --replace says that the node is removed", async () => {
      const { out, err } = await tryOn(alpha, "invite", "--replace", "beta");
      assert.match(err, /beta is removed from the mesh/);
      assert.match(out, /^\S+\n$/);
    });
  }));
