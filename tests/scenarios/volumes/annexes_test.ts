/** Folders in a shared volume that stay on their node. */
import assert from "node:assert/strict";
import { Errno, Tree } from "../../../9p/mod.ts";
import { until } from "../../support/slowness.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";

const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';
const ls = async (tree: Tree, path: string) =>
  (await Array.fromAsync(tree.list(`/vol/code${path}`))).map(({ name }) => name).sort().join(" ");
const put = (tree: Tree, path: string) => tree.writeFile(`/vol/code${path}`, new TextEncoder().encode(path));
const mv = (tree: Tree, from: string, to: string) => tree.rename(`/vol/code${from}`, `/vol/code${to}`);
const shows = (tree: Tree, path: string, names: string) =>
  until(`${path} has ${names}`, async () => await ls(tree, path).catch(() => "") === names, 20_000);

Deno.test("local folders stay on their node", async (t) => {
  await inFolder(async (folder) => {
    for (const path of ["alpha", "code/app/node_modules/pad"]) {
      await Deno.mkdir(`${folder}/${path}`, { recursive: true });
    }
    await Deno.writeTextFile(`${folder}/code/app/node_modules/pad/index.js`, "pad");
    await Deno.writeTextFile(`${folder}/code/app/main.js`, "main");
    await using stack = new AsyncDisposableStack();
    const home = `${folder}/alpha`;
    const alpha = stack.use(await TestNode.start({ home, yaml }));
    const beta = stack.use(await TestNode.start({ yaml }));
    const on = (node: TestNode, ...words: string[]) => ok(...words, "--home", node.home);
    await on(alpha, "mesh", "init", "lab", "--name", "alpha");
    await on(alpha, "share", `${folder}/code`, "--local", "node_modules/", "--local", "/target");
    await on(beta, "join", (await on(alpha, "invite")).trim(), "--name", "beta");
    await on(beta, "subscribe", "code");
    let here = stack.use(await Tree.dial(alpha.socket));
    const there = stack.use(await Tree.dial(beta.socket));

    await t.step("a first copy does not have them", async () => {
      assert.equal(await ls(here, "/app"), "main.js node_modules");
      assert.equal(await ls(here, "/app/node_modules/pad/../.."), "main.js node_modules");
      assert.equal(await ls(there, "/app"), "main.js");
    });
    await t.step("a folder that is renamed to a local name gets local files, as cargo does it", async () => {
      await here.mkdir("/vol/code/targetX1");
      await put(here, "/targetX1/CACHEDIR.TAG");
      await mv(here, "/targetX1", "/target");
      await put(here, "/target/new");
      await mv(here, "/target/new", "/target/program");
      await put(here, "/later");
      await shows(there, "/", "app later target");
      assert.equal(await ls(here, "/target"), "CACHEDIR.TAG program");
      assert.equal(await ls(there, "/target"), "CACHEDIR.TAG");
    });
    await t.step("a move between them and the volume is a copy", async () => {
      await assert.rejects(mv(here, "/target/program", "/program"), { errno: Errno.EXDEV });
      await assert.rejects(mv(here, "/later", "/target/later"), { errno: Errno.EXDEV });
      await on(alpha, "mv", "/vol/code/target/program", "/vol/code/program");
      await shows(there, "/", "app later program target");
    });
    await t.step("they follow a folder that another node moves, also through kill -9", async () => {
      await mv(there, "/app", "/web");
      await shows(here, "/web/node_modules", "pad");
      Deno.kill(alpha.pid, "SIGKILL");
      await alpha.ended;
      here = stack.use(await Tree.dial(stack.use(await TestNode.start({ home })).socket));
      assert.equal(await ls(here, "/web/node_modules/pad"), "index.js");
      assert.equal(await on(alpha, "volume", "local", "code", "--remove", "/target"), "node_modules/\n");
    });
    await t.step("they hide what another node makes under their name", async () => {
      await there.mkdir("/vol/code/web/node_modules");
      await mv(there, "/web/main.js", "/web/node_modules/main.js");
      await shows(here, "/web", "node_modules");
      assert.equal(await ls(here, "/web/node_modules"), "pad");
    });
    await t.step(
      "their folder is not empty; where another node removes it, they are kept and named",
      async () => {
        await on(beta, "rm", "-r", "/vol/code/web/node_modules", "/vol/code/later");
        await shows(here, "/", "program target web");
        await assert.rejects(here.remove("/vol/code/web"), { errno: Errno.ENOTEMPTY });
        await assert.rejects(mv(here, "/target", "/web"), { errno: Errno.ENOTEMPTY });
        await there.remove("/vol/code/web");
        await shows(here, "/", "program target");
        const [kept] = JSON.parse(await on(alpha, "volume", "local", "code", "--json")).localOrphans;
        assert.equal(await Deno.readTextFile(`${kept}/node_modules/pad/index.js`), "pad");
      },
    );
    await t.step("a wrong glob is refused, and the volume is sound", async () => {
      assert.match(
        (await lux9("volume", "local", "code", "/", "--home", home)).err,
        /must be a glob of folders/,
      );
      await on(alpha, "volume", "verify", "code");
    });
  });
});
