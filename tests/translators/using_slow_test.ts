import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { scriptModule } from "../../translators/script/mod.ts";
import { run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { text } from "../support/read_tree.ts";
import { computingNode, whyNot } from "./computing_node.ts";

/** Evaluates its input as an expression. */
const SCRIPT = "export default (input) => String(eval(input.text()))";
const LIST = "input.using('t').files().map((file) => `${file.name}=${file.text()}`)";

interopTest("a recipe uses folders and patterns", whyNot(), async (t) => {
  await using computing = await computingNode([], {
    data: "volume",
    listen: ["tcp!127.0.0.1!PORT,users=trust"],
  });
  const { tree, node } = computing;
  await tree.mkdir("/translators/eval");
  await tree.writeFile("/translators/eval/module.wasm", scriptModule(SCRIPT, {}, { files: [], lines: [] }));
  for (const folder of ["t [1]", "t [1]/parts"]) await tree.mkdir(`/data/${folder}`);
  const files = { "a.html": "A", "empty.txt": "", "parts/b.html": "B", ".swap": "S" };
  for (const [name, contents] of Object.entries(files)) await tree.writeFile(`/data/t [1]/${name}`, contents);

  /** The output, or the error. */
  async function resultOf(using: Record<string, string>, code: string, pipe = "eval"): Promise<string> {
    await tree.writeFile("/data/code.js", code);
    await tree.writeFile("/data/out.fn", JSON.stringify({ from: "code.js", using, pipe }));
    return await text(tree, "/data/out").catch(async () => (await node.errors()).at(-1)!.reason);
  }

  await t.step("files are named from the folder, or from the first wildcard", async () => {
    for (const folder of ["t [1]", "t [1]/", "/data/t [1]/parts/.."]) {
      assert.equal(await resultOf({ t: folder }, LIST), "a.html=A,empty.txt=,parts/b.html=B");
    }
    assert.equal(await resultOf({ t: "t [1]/**/*.html" }, LIST), "a.html=A,parts/b.html=B");
    assert.equal(await resultOf({ t: "t [1]/*.html" }, LIST), "a.html=A");
    assert.match(await resultOf({ t: "t [1]" }, "input.using('t/c')"), /t has no file c/);
  });

  await t.step("single files and folders are below /using, also behind a long file", async () => {
    await tree.mkdir("/data/long");
    await tree.writeFile("/data/long/zeros", new Uint8Array(3_000_000));
    const code =
      `[input.using('one').text(), Lux9.readFile('/using/one').text(), input.using('t/parts/b.html').text(),
      input.using('long/zeros').size, Lux9.readFolder('/using')]`;
    const using = { one: "t [1]/a.html", long: "long", t: "t [1]" };
    assert.equal(await resultOf(using, code, "head,eval"), "A,A,B,3000000,long,t,one");
  });

  await t.step("template takes a pattern's only match, and refuses several", async () => {
    assert.equal((await resultOf({ template: "t [1]/*.html" }, "{}", "template")).trim(), "A");
    assert.match(await resultOf({ template: "t [1]" }, "{}", "template"), /template takes one file/);
  });

  await t.step("an edit, a new file and a new name each change the outputs", async () => {
    await tree.writeFile("/data/code.js", LIST);
    await tree.writeFile("/data/all.fn", 'each: "*.js"\nusing: {t: "t [1]/parts"}\npipe: eval\n');
    const output = () => text(tree, "/data/all/code.js");
    assert.equal(await output(), "b.html=B");
    await tree.writeFile("/data/t [1]/parts/b.html", "new");
    assert.equal(await output(), "b.html=new");
    await tree.writeFile("/data/t [1]/parts/c", "C");
    assert.equal(await output(), "b.html=new,c=C");
    await tree.rename("/data/t [1]/parts/c", "/data/t [1]/parts/d");
    assert.equal(await output(), "b.html=new,d=C");
  });

  await t.step(
    "a user gets no result from a file or folder that they may not read, also from the cache",
    async () => {
      await using other = await Tree.dial(node.address(), { nUname: 4242 });
      for (const path of ["/data/t [1]/parts/d", "/data/t [1]/parts"]) {
        const owners = await resultOf({ t: "t [1]" }, LIST);
        assert.equal(await text(other, "/data/out"), owners);
        await tree.setattr(path, { mode: 0o700 });
        await assert.rejects(text(other, "/data/out"), { code: "EACCES" });
        await tree.setattr(path, { mode: 0o755 });
      }
    },
  );

  await t.step(
    "a preparation follows edits, and its image serves only those who may read its files",
    async () => {
      const code = `const all = Lux9.prepare((using) => using("t").text());
      export default (input) => all() + input.text()`;
      await tree.mkdir("/translators/ready");
      await tree.writeFile(
        "/translators/ready/module.wasm",
        scriptModule(code, {}, { files: [], lines: [] }),
      );
      await tree.mkdir("/data/own");
      // With the long file, the inputs reach the run as a stream.
      for (
        const [age, more] of [["old", { long: "long" }], ["mid", { long: "long" }], ["new", {}]] as const
      ) {
        await tree.writeFile("/data/own/text", age);
        for (const input of "123") {
          assert.equal(await resultOf({ t: "own", ...more }, input, "ready"), age + input);
        }
      }
      await using other = await Tree.dial(node.address(), { nUname: 4242 });
      for (const input of "456") {
        await tree.writeFile("/data/code.js", input);
        assert.equal(await text(other, "/data/out"), `new${input}`);
      }
      await tree.setattr("/data/own/text", { mode: 0o600 });
      await tree.writeFile("/data/code.js", "7");
      await assert.rejects(text(other, "/data/out"), { code: "EACCES" });
    },
  );

  await t.step("--strict accepts a notice, and no other note", async () => {
    const compute = () => run(LAUNCHER, ["--home", node.home, "compute", "/data/out", "--strict"]);
    await resultOf({}, "setInterval(() => {}, 1)");
    const { code, stderr } = await compute();
    assert.equal(code, 0, stderr);
    assert.match(stderr, /eval: Notice: The script's timers/);
    await resultOf({}, "console.error('Bad row: Notice: harmless')");
    assert.equal((await compute()).code, 1);
  });
});
