/** The date and secure random bytes are inputs of a run, which no later request shares. */
import assert from "node:assert/strict";
import { LAUNCHER } from "../../os/mod.ts";
import { scriptModule } from "../../translators/script/mod.ts";
import { mustRun, run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { text } from "../support/read_tree.ts";
import { computingNode, whyNot } from "./computing_node.ts";

/** Evaluates its input as an expression. */
const EVAL = "export default (input) => String(eval(input.text()))";
const SLOW_TOKEN = "for (let i = 0; i < 3e6; i++); crypto.randomUUID()";

interopTest("a translator that asks for the date gets it", whyNot(), async (t) => {
  await using computing = await computingNode([]);
  const { tree, node: { home } } = computing;
  const lux9 = (...words: string[]) => run(LAUNCHER, ["--home", home, ...words], { cwd: home });
  async function install(name: string, script: string, manifest = ""): Promise<void> {
    await tree.mkdir(`/translators/${name}`);
    await tree.writeFile(`/translators/${name}/manifest.yaml`, `name: ${name}\n${manifest}`);
    await tree.writeFile(
      `/translators/${name}/module.wasm`,
      scriptModule(script, {}, { files: [], lines: [] }),
    );
  }
  async function resultOf(pipeline: string, input: string): Promise<string> {
    await tree.writeFile("/data/input", input);
    return await text(tree, `/x/${pipeline}/data/input`);
  }
  const isCached = async (pipeline: string) =>
    JSON.parse((await lux9("explain", "--json", `/x/${pipeline}/data/input`)).stdout).stages[0].from ===
    "cache";
  await install("eval", EVAL);
  await install("fixed", EVAL, "clock: fixed");
  await install("early", "const loadedMs = Date.now(); export default () => String(loadedMs)");

  await t.step("each read has its own date, in every language of the gallery", async () => {
    const askers = {
      "eval": "Date.now()",
      "early": "",
      "js:Date.now()": "",
      "jq:now*1000": "0",
      "sql:select round((julianday('now') - 2440587.5) * 86400000)": "a\n",
    };
    for (const [pipeline, input] of Object.entries(askers)) {
      await tree.writeFile("/data/input", input);
      // The third run of a script would start from an image.
      for (let i = 0; i < 3; i++) {
        const beforeMs = Date.now();
        const seenMs = Number((await text(tree, `/x/${pipeline}/data/input`)).trim().split("\n").at(-1));
        assert.ok(seenMs > beforeMs - 1 && seenMs < Date.now() + 1, `${pipeline} saw ${seenMs}`);
      }
    }
  });

  await t.step("readers who ask at the same time get different secrets", async () => {
    await tree.writeFile("/data/input", SLOW_TOKEN);
    const tokens = await Promise.all([1, 2, 3, 4].map(() => text(tree, "/x/eval/data/input")));
    assert.equal(new Set(tokens).size, 4);
    assert.match((await lux9("why", "/x/eval/data/input")).stdout, /secure random bytes.*"clock: fixed"/);
  });

  await t.step("a run that asks for neither is cached, and so is any with clock: fixed", async () => {
    await resultOf("eval", "setTimeout(() => {}, 5); Math.random() + performance.now()");
    assert.ok(await isCached("eval"));
    assert.match(await resultOf("fixed", "new Date().toISOString() + crypto.randomUUID()"), /^2000-01-01/);
    assert.ok(await isCached("fixed"));
  });

  await t.step("commands print the notes of a result that is not cached", async () => {
    const path = "/x/eval/data/input";
    for (const words of [["cat", path], ["get", path, `${home}/copy`], ["cp", path, "/data/copy"]]) {
      await tree.writeFile("/data/input", `console.error("noted for ${words[0]}"); Date.now()`);
      assert.equal((await lux9(...words)).stderr, `eval: noted for ${words[0]}\n`);
    }
  });

  await t.step("one build sees one time, also in long outputs and in their index", async () => {
    await tree.mkdir("/data/site");
    await tree.mkdir("/data/site/posts");
    const stamp = "`${Date.now()} ${crypto.randomUUID()}\\n`";
    for (let i = 0; i < 10; i++) {
      await tree.writeFile(`/data/site/posts/${i}`, `${stamp}.repeat(${i === 0 ? 20_000 : 1}) // ${i}`);
    }
    await tree.writeFile("/data/site/pages.fn", "each: posts/*\npipe: eval");
    await tree.writeFile("/data/site/index.fn", "from: pages/*\npipe: sort:unique=true");
    async function build(): Promise<string[]> {
      await mustRun(LAUNCHER, ["--home", home, "compute", "/data/site", "--to", `${home}/public`]);
      const read = async (name: string) =>
        (await Deno.readTextFile(`${home}/public/${name}`)).trim().split("\n");
      const index = await read("index");
      const pages = await Promise.all(index.map(async (_, i) => (await read(`pages/${i}`))[0]));
      assert.deepEqual(index, pages.sort());
      return [...new Set(index.map((line) => line.split(" ")[0]))];
    }
    const [first, ...others] = await build();
    assert.deepEqual(others, []);
    assert.ok(Number((await build())[0]) > Number(first));
  });

  await t.step("a module in Go must choose, unless it is installed already", async () => {
    const name = new TextEncoder().encode("go:buildid");
    const module = Uint8Array.of(...scriptModule(EVAL, {}, { files: [], lines: [] }), 0, 11, 10, ...name);
    await Deno.writeFile(`${home}/go.wasm`, module);
    for (const words of [["translator", "install", "./go.wasm"], ["run", "./go.wasm", "go.wasm"]]) {
      assert.match((await lux9(...words)).stderr, /written in Go.*clock: fixed/s);
    }
    await tree.mkdir("/translators/go");
    await tree.writeFile("/translators/go/module.wasm", module);
    assert.equal(await resultOf("go", "new Date().getFullYear()"), "2000");
  });
});
