import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { scriptModule } from "../../translators/script/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { lux9 } from "../support/lux9_command.ts";
import { computingNode, whyNot } from "./computing_node.ts";

const PAGE = "export default (input) => input.using('toc').text()";

interopTest(
  "a computed input of all outputs is examined once in each pass of a build",
  whyNot(),
  async () => {
    await using computing = await computingNode([], { data: "volume" });
    const { tree, node } = computing;
    const compute = () => lux9("--home", node.home, "compute", "/data/book/pages");
    await tree.mkdir("/translators/page");
    await tree.writeFile("/translators/page/module.wasm", scriptModule(PAGE, {}, { files: [], lines: [] }));
    await tree.mkdir("/data/book");
    const write = (name: string, text: string) => tree.writeFile(`/data/book/${name}`, text);
    for (const name of "abc") await write(`${name}.md`, name);
    await write("toc.fn", "from: '*.md'\npipe: sort\n");
    await write("pages.fn", `each: '*.md'\nusing: {toc: toc}\npipe: page\n`);
    await using own = await Tree.dial(node.socket);
    const ask = async (path: string, name: string) => {
      await using file = await own.walk(path);
      return new TextDecoder().decode(await file.getxattr(`user.lux9.${name}`));
    };
    const lastPage = async () =>
      atob(JSON.parse(await ask("/data/book/pages", "batch:2:1:contents")).made[0][1].contents);
    await ask("/x", "build");
    assert.equal(await lastPage(), "a\nb\nc\n");
    await write("a.md", "z");
    assert.equal(await lastPage(), "a\nb\nc\n");
    assert.equal(await own.readText("/data/book/pages/c.md"), "b\nc\nz\n", "a read is never behind");
    await ask("/x", "build.repeat");
    assert.equal(await lastPage(), "b\nc\nz\n");

    await write("toc.fn", `from: '*.md'\npipe: "js:console.error('odd'); 'menu'"\n`);
    assert.match((await compute()).err, /pages\/c.md.*odd/);
    await write("toc.fn", "from: pages/*\npipe: sort\n");
    assert.match((await compute()).err, /cannot be computed from itself/);
  },
);
