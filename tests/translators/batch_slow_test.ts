/** Builds of many small outputs. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { computeAll } from "../../cli/translators/outputs/compute_all.ts";
import { beginPass } from "../../cli/translators/outputs/begin_pass.ts";
import { Mirror } from "../../cli/translators/outputs/mirror.ts";
import { inFolder, lux9 } from "../support/lux9_command.ts";
import { makeHome, TestNode } from "../support/node.ts";
import { computingNode, test } from "./computing_node.ts";

const COUNT = 40;

test("a build shares cache files, and is right after a kill of its node and after damage to the cache", () =>
  inFolder(async (top) => {
    const home = await makeHome();
    await using _home = { [Symbol.asyncDispose]: () => Deno.remove(home, { recursive: true }) };
    const results = `${home}/cache/results`;
    const packs = () =>
      [...Deno.readDirSync(results)].flatMap(({ name }) =>
        name.startsWith("pack.") ? `${results}/${name}` : []
      );
    const compute = (to: string) => lux9("--home", home, "compute", "/data/site", "--to", `${top}/${to}`);
    const names = Array.from({ length: COUNT }, (_, i) => `${i}`.padStart(2, "0"));

    async function write(node: TestNode, version: string): Promise<void> {
      await using tree = await Tree.dial(node.socket);
      for (const name of names) await tree.writeFile(`/data/${name}.txt`, `${version} ${name}\nb\nc\n`);
    }

    async function build(to: string, version: string): Promise<string> {
      const { code, out, err } = await compute(to);
      assert.equal(code, 0, err);
      const pages = names.map((name) => Deno.readTextFileSync(`${top}/${to}/pages/${name}.txt`));
      assert.deepEqual(pages, names.map((name) => `${version} ${name}\n`));
      assert.equal(Deno.readTextFileSync(`${top}/${to}/all`), pages.join(""));
      return out;
    }

    {
      await using node = await TestNode.start({ home });
      await using tree = await Tree.dial(node.socket);
      await write(node, "v1");
      await tree.mkdir("/data/site");
      await tree.writeFile("/data/site/pages.fn", "each: ../*.txt\npipe: head:2,head:1\n");
      await tree.writeFile("/data/site/all.fn", "from: pages/*\npipe: head:99\n");
      assert.match(await build("a", "v1"), /41 outputs: 41 computed/);
      // The output that reads all pages has waited for their batch.
      assert.equal(
        JSON.parse(await tree.readText("/translators/built-in/head/stats.json")).runs,
        2 * COUNT + 1,
      );
      await node.stop();
    }
    const [pack] = packs();
    assert.equal([...Deno.readDirSync(results)].length, packs().length + 1);
    const bytes = Deno.readFileSync(pack);
    for (let at = 0; at < bytes.length / 1.5; at += 97) bytes[at] ^= 1;
    Deno.writeFileSync(pack, bytes);
    {
      await using node = await TestNode.start({ home });
      await build("b", "v1");
      await write(node, "v2");
      using changes = Deno.watchFs(results);
      const building = compute("b");
      for await (const { kind } of changes) if (kind === "create") break;
      await node.stop("SIGKILL");
      await building;
    }
    for (const path of packs().slice(1)) Deno.truncateSync(path, Deno.statSync(path).size >> 1);
    await using _node = await TestNode.start({ home });
    await build("b", "v2");
  }));

test("outputs of outputs are computed in groups, known as cached, and copied without an open", () =>
  inFolder(async (top) => {
    await using computing = await computingNode([], { data: "volume" });
    const { tree, node } = computing;
    for (let i = 0; i < COUNT; i++) await tree.writeFile(`/data/${i}.txt`, `${i}\n${i}\nc\n`);
    await tree.writeFile("/data/mid.fn", "each: '*.txt'\nas: '{stem}.mid'\npipe: head:2\n");
    await tree.writeFile("/data/out.fn", "each: mid/*\npipe: head:1\n");
    let requests = 0;
    const counting = new Proxy(tree, {
      get(_, name: "walk") {
        if (["walk", "open"].includes(name)) requests++;
        return tree[name].bind(tree);
      },
    });
    async function build(to?: string, isStrict = false) {
      requests = 0;
      await beginPass(tree, false);
      const mirror = to === undefined ? undefined : new Mirror(`${top}/${to}`, "/data/out");
      const { report } = await computeAll(counting, "/data/out", {
        jobs: 16,
        isStrict,
        mirror,
        onMessage() {},
      });
      return report;
    }

    assert.equal((await build()).computed, COUNT);
    assert.ok([...Deno.readDirSync(`${node.home}/cache/results`)].length <= 2);
    assert.equal((await build()).cached, COUNT);
    await using out = await tree.walk("/data/out");
    const { cached } = JSON.parse(new TextDecoder().decode(await out.getxattr("user.lux9.make")));
    assert.equal(cached.length, COUNT);

    assert.equal((await build("empty")).mirror!.written, COUNT);
    assert.ok(requests < COUNT / 2, `${requests} requests`);
    await tree.writeFile("/data/7.txt", "new\n");
    assert.equal((await build("empty")).computed, 1);
    assert.equal(Deno.readTextFileSync(`${top}/empty/7.mid`), "new\n");

    await tree.writeFile("/data/mid.fn", "each: ['*.txt', '*.none']\nas: '{stem}.mid'\npipe: head:2\n");
    assert.equal(
      (await build(undefined, true)).failed.length,
      COUNT,
      "the notes of mid apply to each output",
    );
  }));
