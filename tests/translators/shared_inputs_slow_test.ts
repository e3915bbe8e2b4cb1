import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { scriptModule } from "../../translators/script/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder, lux9 } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { type ComputingNode, computingNode, names, whyNot } from "./computing_node.ts";

const PAGE = "export default (input) => input.using('toc').text()";

/** More than the node examines anew for each request. */
const COUNT = 40;

interopTest("a computed input of all outputs", whyNot(), async (t) => {
  await using computing = await computingNode([], { data: "volume" });
  const { tree, node } = computing;
  await install(tree, "page", PAGE);
  await t.step("is examined once in each pass of a build", () => checkPasses(computing));
  await t.step(
    "is examined once for many reads, and no change is missed, in a volume",
    () => checkReads(tree, "/data"),
  );
  await t.step("and in a served folder", () =>
    inFolder(async (folder) => {
      assert.equal((await lux9("--home", node.home, "serve", folder, "/served")).code, 0);
      await checkReads(tree, "/served", folder);
    }));
});

async function install(tree: Tree, name: string, script: string): Promise<void> {
  await ignoreErrno(["EEXIST"], tree.mkdir(`/translators/${name}`));
  await tree.writeFile(
    `/translators/${name}/module.wasm`,
    scriptModule(script, {}, { files: [], lines: [] }),
  );
}

async function checkPasses({ tree, node }: ComputingNode): Promise<void> {
  const compute = () => lux9("--home", node.home, "compute", "/data/book/pages");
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
}

/** `folder` is the one that is served at `top`. */
async function checkReads(tree: Tree, top: string, folder?: string): Promise<void> {
  const isHost = folder !== undefined;
  // In a folder, another program makes the changes.
  const write = (path: string, text: string) =>
    isHost ? Deno.writeTextFileSync(`${folder}/${path}`, text) : tree.writeFile(`${top}/${path}`, text);
  const rename = (from: string, to: string) =>
    isHost
      ? Deno.renameSync(`${folder}/${from}`, `${folder}/${to}`)
      : tree.rename(`${top}/${from}`, `${top}/${to}`);
  await install(tree, "menu", "export default (input) => input.text()");
  for (const dir of ["t", "elsewhere"]) await tree.mkdir(`${top}/${dir}`);
  for (let i = 0; i < COUNT; i++) {
    await tree.mkdir(`${top}/t/${i}`);
    await write(`t/${i}/p${i}.md`, `page ${i}\n`);
  }
  await write("t/0/later.md.fn", "");
  await write("elsewhere/linked.md", "one name\n");
  if (isHost) Deno.linkSync(`${folder}/elsewhere/linked.md`, `${folder}/t/0/linked.md`);
  else await tree.link(`${top}/elsewhere/linked.md`, `${top}/t/0/linked.md`);
  await write("toc.fn", "from: t/**/*.md\npipe: menu\n");
  await write("pages.fn", "each: t/**/*.md\nas: '{stem}'\nusing: {toc: toc}\npipe: page\n");
  const page = () => tree.readText(`${top}/pages/p1`);
  const examinations = async () => {
    const { runs, cached } = JSON.parse(await tree.readText("/translators/menu/stats.json"));
    return runs + cached;
  };
  async function untilProved(): Promise<void> {
    await until("a read examines no menu", async () => {
      const before = await examinations();
      await page();
      return await examinations() === before;
    });
  }

  await untilProved();
  const before = await examinations();
  for (const name of await names(tree, `${top}/pages`)) {
    await write("elsewhere/copy", await tree.readText(`${top}/pages/${name}`));
  }
  assert.ok(await examinations() - before <= 2);

  const changes: [RegExp, () => unknown][] = [
    [/PAGE 7/, () => write("t/7/p7.md", "PAGE 7\n")],
    [/a new page/, () => write("t/8/new.md", "a new page\n")],
    [/another name/, () => write("elsewhere/linked.md", "another name\n")],
    [/^(?!.*page 9)/s, () => rename("t/9", "elsewhere/9")],
    [/now a recipe/, () => write("t/0/later.md.fn", "text: now a recipe\npipe: head\n")],
    [/PAGE 12/, () => install(tree, "menu", "export default (input) => input.text().toUpperCase()")],
    [/^(?!.*PAGE 2)/s, () => write("toc.fn", "from: t/**/*.md\npipe: grep:1,grep:e.1,menu\n")],
  ];
  for (const [expected, change] of changes) {
    assert.doesNotMatch(await page(), expected);
    await untilProved();
    await change();
    assert.match(await page(), expected);
  }
  await untilProved();
  await write("t/30/p1.md", "");
  await assert.rejects(page(), /gives both|EINVAL|Invalid argument/);
}
