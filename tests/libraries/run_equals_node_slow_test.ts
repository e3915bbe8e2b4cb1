import assert from "node:assert/strict";
import { LAUNCHER } from "../../os/mod.ts";
import { mustRun, run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { text } from "../support/read_tree.ts";
import { computingNode, whyNot } from "../translators/computing_node.ts";

interopTest("lux9 run gives a node's random numbers and names", whyNot(), async () => {
  await using computing = await computingNode([]);
  const { tree, node: { home } } = computing;
  const shell = (line: string) =>
    run("sh", ["-c", `lux9() { "$0" --home "$PWD" "$@"; }; ${line}`, LAUNCHER], { cwd: home });
  await Deno.writeTextFile(
    `${home}/ids.js`,
    "export const names = true; export default (input) => `${Math.random()} ${input.name} ${input.text()}`;",
  );
  await mustRun(LAUNCHER, ["--home", home, "translator", "install", `${home}/ids.js`]);
  await Deno.writeTextFile(`${home}/month`, "January");
  await tree.writeFile("/data/month", "January");

  const ofFile = await shell("lux9 run ./ids.js,head,ids month");
  assert.equal(ofFile.stdout + ofFile.stderr, await text(tree, "/x/ids,head,ids/data/month"));
  const ofPipe = await shell("cat month | lux9 run 'js:Math.random()'");
  assert.equal(ofPipe.stdout, await text(tree, "/x/js:Math.random()/data/month"));
  assert.match((await shell("yes | lux9 run 'js:Math.random()'")).stderr, /long or slow stream/);
});

interopTest(
  "lux9 run and a test case get further inputs as a recipe does, and a long error keeps its cause",
  whyNot(),
  async () => {
    await using computing = await computingNode([]);
    const { tree, node: { home } } = computing;
    const lux9 = (...words: string[]) => run(LAUNCHER, ["--home", home, ...words], { cwd: home });
    const files = {
      "post": "text",
      "layout": "<main>",
      "parts/z": "Z",
      "parts/m/deep": "D",
      "parts/a": "A",
      "parts/.hidden": "",
    };
    for (const folder of ["parts", "parts/m"]) {
      await Promise.all([
        Deno.mkdir(`${home}/${folder}`),
        tree.mkdir(`/data/${folder}`),
      ]);
    }
    for (const [path, contents] of Object.entries(files)) {
      await Promise.all([
        Deno.writeTextFile(`${home}/${path}`, contents),
        tree.writeFile(`/data/${path}`, contents),
      ]);
    }
    await Deno.writeTextFile(`${home}/lux9.d.ts`, (await lux9("translator", "schema", "--types")).stdout);
    await Deno.writeTextFile(
      `${home}/page.ts`,
      `/// <reference path="./lux9.d.ts" />
    export default function (input: Lux9.Input, { fail }: Lux9.Parameters): Lux9.Output {
      if (fail) throw new Error("first " + "middle ".repeat(2000) + "last");
      if (input.text() === "name") return input.name;
      const parts = input.using("parts").files().map((file) => file.name + file.text());
      const chance = input.text() === "plain" ? "" : Math.random();
      return [input.using("layout").text(), ...parts, input.text(), chance].join();
    }`,
    );
    await mustRun(LAUNCHER, ["--home", home, "translator", "install", `${home}/page.ts`]);
    await tree.writeFile(
      "/data/page.fn",
      "from: post\npipe: [head, page]\nusing: {layout: layout, parts: parts}\n",
    );
    const onNode = await text(tree, "/data/page");
    assert.match(onNode, /^<main>,.*,text,0\./);
    const local = await lux9(
      "run",
      "head,page",
      "post",
      "--using",
      "layout=layout",
      "--using",
      "parts=parts",
    );
    assert.equal(local.stdout + local.stderr, onNode);
    assert.match(
      (await lux9("run", "head", "post", "--using", "layout=layout")).stderr,
      /No translator .* takes/,
    );

    await Deno.copyFile(`${home}/translators/page/module.wasm`, `${home}/module.wasm`);
    await Deno.writeTextFile(`${home}/manifest.yaml`, "name: page");
    // A test case draws its random numbers without the node's secret.
    await Deno.writeTextFile(`${home}/plain`, "plain");
    const output =
      (await lux9("run", "page", "plain", "--using", "layout=layout", "--using", "parts=parts")).stdout;
    const using = { layout: "layout", parts: "parts" };
    await Deno.writeTextFile(
      `${home}/cases.yaml`,
      JSON.stringify([{ name: "a page", input: "plain", using, output }]),
    );
    assert.match((await lux9("translator", "test", ".")).stdout, /1 passed, 0 failed/);

    await Deno.writeTextFile(`${home}/manifest.yaml`, "name: page\nnames: true");
    await Deno.writeTextFile(
      `${home}/cases.yaml`,
      "[{name: a name, input: name, inputName: a.md, output: a.md}]",
    );
    assert.match((await lux9("translator", "test", ".")).stdout, /1 passed, 0 failed/);

    const failing = "/x/page:fail=1/data/post";
    assert.match((await lux9("cat", failing)).stderr, /Error: first middle [^]*…[^]* middle last \(lux9 why/);
    assert.match((await lux9("why", failing)).stdout, /first (middle ){2000}last/);
  },
);
