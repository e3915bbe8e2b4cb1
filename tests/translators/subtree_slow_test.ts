/** `lux9 compute` asks for all outputs of a recipe at once, however many directories they are in. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { beginPass } from "../../cli/translators/outputs/begin_pass.ts";
import { computeAll } from "../../cli/translators/outputs/compute_all.ts";
import { findOutputs } from "../../cli/translators/outputs/find_outputs.ts";
import { Mirror } from "../../cli/translators/outputs/mirror.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { computingNode, whyNot } from "./computing_node.ts";

const PAGES = 60;

interopTest("the outputs of a subtree", whyNot(), (t) =>
  inFolder(async (top) => {
    await using computing = await computingNode([], { data: "volume" });
    const { tree, node } = computing;
    // Outside a pass, the node refuses subtrees.
    await using plain = await Tree.dial(node.socket);
    const find = async (on: Tree, path: string) => {
      const failed: string[] = [];
      const found = await findOutputs(on, path, (dir) => Promise.resolve(void failed.push(dir)));
      return { ...found, failed };
    };
    async function findBothWays(path: string) {
      await beginPass(tree);
      const found = await find(tree, path);
      const listed = await find(plain, path);
      assert.equal(listed.subtrees.size, 0);
      assert.deepEqual({ ...found, subtrees: listed.subtrees }, listed);
      return found;
    }
    async function build(on: Tree, path: string, to: string) {
      const mirror = new Mirror(`${top}/${to}`, path);
      return (await computeAll(on, path, { jobs: 4, isStrict: false, mirror, onMessage() {} })).report;
    }
    const recipe = (name: string, each: string, as: string) =>
      tree.writeFile(`/data/${name}.fn`, `each: ${each}\nas: "${as}"\npipe: head\n`);

    await t.step("a directory for each page costs no request for each page", async () => {
      for (const dir of ["t", "t/0", "t/1", "t/2"]) await tree.mkdir(`/data/${dir}`);
      for (let i = 0; i < PAGES; i++) await tree.writeFile(`/data/t/${i % 3}/p${i}.md`, `${i}\n`);
      await recipe("site", "t/**/*.md", "{dir}/{stem}/index.html");
      await tree.setattr("/data/site.fn", { mode: 0o640 });
      await using counted = await Tree.dial(node.socket);
      let requests = 0;
      for (const method of ["walk", "stat", "list", "open"] as const) {
        const original = counted[method].bind(counted) as (...args: unknown[]) => unknown;
        Object.assign(counted, { [method]: (...args: unknown[]) => (requests++, original(...args)) });
      }
      for (const expected of [[PAGES, 0], [0, PAGES]]) {
        await beginPass(counted);
        requests = 0;
        const { computed, cached } = await build(counted, "/data/site", "site");
        assert.deepEqual([computed, cached], expected);
        assert.ok(requests < PAGES / 2, `${requests} requests`);
      }
      assert.equal(Deno.readTextFileSync(`${top}/site/1/p7/index.html`), "7\n");
      await build(plain, "/data/site", "plain");
      for (const name of ["", "1", "1/p7", "1/p7/index.html"]) {
        assert.equal(Deno.statSync(`${top}/site/${name}`).mode, Deno.statSync(`${top}/plain/${name}`).mode);
      }
    });

    await t.step("it has the names, collisions and cached outputs of the listings", async () => {
      for (const dir of ["u", "u/a", "u/a/index.html", "u/b", "u/empty", "v"]) {
        await tree.mkdir(`/data/${dir}`);
      }
      const inputs = [
        "u/a.md",
        "u/a/x.md",
        "u/a/index.html/y.md",
        "u/b.md",
        "u/b/x.md",
        "u/empty.md",
        "v/b.md",
      ];
      for (const name of [...inputs, ..."cdefghijkl".split("").map((name) => `u/${name}.md`)]) {
        await tree.writeFile(`/data/${name}`, name);
      }
      const forms = [
        "{dir}/{stem}/index.html",
        "en/{dir}/{stem}/a/b",
        "{stem}/{dir}/x",
        "{stem}",
        "{dir}/{stem}",
      ];
      for (const [i, as] of forms.entries()) {
        await recipe(`form${i}`, "[u/**/*.md, v/*.md]", as);
        await beginPass(tree);
        const failures = async (on: Tree, to: string) =>
          (await build(on, `/data/form${i}`, to)).failed.map((one) => JSON.stringify(one)).sort();
        const failed = await failures(tree, `form${i}`);
        assert.match(failed.join(), /gives both/);
        assert.deepEqual(failed, await failures(plain, `plain${i}`));
        const { subtrees, cached } = await findBothWays(`/data/form${i}`);
        assert.deepEqual([...subtrees], [`/data/form${i}`]);
        assert.ok(cached.size >= 10);
      }
      await findBothWays("/data/form0/a");
    });

    await t.step("a long list comes in parts, and an invalid name fails only its directory", async () => {
      await tree.mkdir("/data/w");
      for (let i = 0; i < PAGES; i++) await tree.writeFile(`/data/w/${`${i}`.padEnd(250, "x")}`, "");
      await recipe("long", "w/*", `${"{name}/".repeat(10)}index.html`);
      assert.equal((await findBothWays("/data/long")).members.length, PAGES);
      await tree.writeFile(`/data/t/1/${"y".repeat(250)}.md`, "");
      await recipe("invalid", "t/**/*.md", "{dir}/{stem}-too-long/index.html");
      const { failed, members } = await findBothWays("/data/invalid");
      assert.deepEqual([failed, members.length], [["/data/invalid/1"], 2 * PAGES / 3]);
    });
  }));
