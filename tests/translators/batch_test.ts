/** Builds of many small outputs. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { inFolder, lux9 } from "../support/lux9_command.ts";
import { makeHome, TestNode } from "../support/node.ts";
import { test } from "./computing_node.ts";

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
