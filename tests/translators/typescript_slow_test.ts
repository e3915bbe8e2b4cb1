/** Translators in TypeScript, from the source to a read through a node. The first build needs the npm registry. */
import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { runOnV8 } from "../../translators/gallery/testing/v8_wasi_fixture.ts";
import { keyOf } from "../../translators/compute/key.ts";
import { Grants, Library } from "../../translators/library/mod.ts";
import { scriptModule } from "../../translators/script/mod.ts";
import { buildTranslator, newTranslator } from "../../translators/sdk/mod.ts";
import { run } from "../interop/command.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { computingNode } from "./computing_node.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { text } from "../support/read_tree.ts";

const MANIFEST = `name: mine
parameters:
  - {name: act, values: [yaml, throw, nest, types, secret, lines, hoard]}
  - {name: n, type: integer, default: 1}
  - {name: loud, type: boolean, default: false}
limits: {memory: 32MiB}
capabilities: [{read: /data/d}]
`;
const MAIN = `import { parse } from "npm:yaml@2.9.1";
import { fail } from "./other file.ts";

interface Unused {
  lines: "that the bundle does not have";
}

const nest = (n: number): number => n === 0 ? 0 : 1 + [n - 1].map(nest)[0];

export default async function (input: Lux9.Input, { act, n, loud }: Lux9.Parameters): Promise<Lux9.Output> {
  await null;
  if (act === "yaml") return parse(input.text());
  if (act === "throw") {
    return input.text()
      .split("")
      .map((char) => fail(char));
  }
  if (act === "nest") return nest(n);
  if (act === "secret") return Lux9.readFolder("/data/d").map((name) => Lux9.readFile("/data/d/" + name).text());
  if (act === "lines") return input.lines().reduce((sum, line) => sum + line.length, 0);
  if (act === "hoard") for (const all = [];;) all.push("x".repeat(n) + all.length);
  return [n + 1, !loud, Math.random()].join();
}
`;
const OTHER = `// A comment.

export function fail(char: string): never {
  throw new RangeError("no " + char);
}
`;

async function built(folder: string, files: Record<string, string>): Promise<Uint8Array<ArrayBuffer>> {
  for (const [name, text] of Object.entries(files)) await Deno.writeTextFile(join(folder, name), text);
  let printed = "";
  const onOutput = (bytes: Uint8Array) => printed += new TextDecoder().decode(bytes);
  const path = await buildTranslator(folder, { onOutput, environment: { NO_COLOR: "1" } }).catch((thrown) => {
    throw new Error(`${printed}${thrown.message}`);
  });
  return await Deno.readFile(path);
}

Deno.test("a translator in TypeScript", async (t) => {
  if (!skipUnless(t.name, WASMTIME)) return;
  await using running = await computingNode([]);
  const { node, tree } = running;
  const folder = join(node.home, "source");
  await newTranslator(folder, "mine", "ts");
  const module = await built(folder, { "manifest.yaml": MANIFEST, "main.ts": MAIN, "other file.ts": OTHER });
  await tree.mkdir("/translators/mine");
  await tree.writeFile("/translators/mine/manifest.yaml", MANIFEST);
  await tree.writeFile("/translators/mine/module.wasm", module);
  const read = async (pipeline: string, input: string) => {
    await tree.writeFile("/data/in", input);
    return await text(tree, `/x/${pipeline}/data/in`).catch(async () => (await node.errors()).at(-1)!.reason);
  };

  await t.step("has its npm package, and no path of this machine", async () => {
    deepEqual(JSON.parse(await read("mine:yaml", "a: [1, é]")), { a: [1, "é"] });
    const bundled = new TextDecoder().decode(module);
    for (const path of [node.home, "/bundler/"]) ok(!bundled.includes(path), path);
  });
  await t.step("gets typed parameters, and random numbers that depend on the input", async () => {
    match(await read("mine:types:n=41:loud=true", "a"), /^42,false,0\.\d+$/);
    ok(await read("mine:types", "a") !== await read("mine:types", "b"));
  });
  await t.step("has no result of a release whose interpreter gave other answers", async () => {
    const library = new Library(
      join(node.home, "translators"),
      new Grants(join(folder, "none")),
      () => ({ isSame: () => false, times: { ctimeSec: 1, ctimeNsec: 1, mtimeSec: 1, mtimeNsec: 1 } }),
    );
    const now = await library.get("mine");
    const [key, released] = [now, { ...now, isScript: undefined }].map((module) =>
      keyOf({ module, argv: [], inputs: [] })
    );
    ok(key !== released);
  });
  await t.step("names the lines of the source in errors", async () => {
    match(await read("mine:throw", "x"), /other file\.ts:4: RangeError: no x \(called from main\.ts:16\)$/);
    match(await read("mine:yaml", "a: ["), /: YAMLParseError: .*npm:yaml\/2\.9\.1\//);
  });
  await t.step("nests 2,000 calls, also through built-in functions", async () => {
    equal(await read("mine:nest:n=2000", ""), "2000\n");
    match(await read("mine:nest:n=100000", ""), /main\.ts:8: RangeError: Maximum call stack size/);
  });
  await t.step("reads more lines than its memory holds, and is told when that is full", async () => {
    equal(await read("mine:lines", `${"é".repeat(500)}\r\n`.repeat(40_000)), "20000000\n");
    match(await read("mine:hoard:n=100000", ""), /ran out of memory.*raise limits\.memory/);
  });
  await t.step("reads a folder once that is allowed", async () => {
    await tree.mkdir("/data/d");
    await tree.writeFile("/data/d/secret", "of the owner");
    match(await read("mine:secret", ""), /main\.ts:19: Error: \/data\/d/);
    await tree.writeFile("/translators/ctl", "allow mine\n");
    deepEqual(JSON.parse(await read("mine:secret", "")), ["of the owner"]);
  });
  await t.step("says what it needs to a release that does not know scripts", async () => {
    const { exitCode, stderr } = await runOnV8(module, [], new Uint8Array(0));
    equal(exitCode, 1);
    match(new TextDecoder().decode(stderr), /needs a Lux9 that has the module js/);
  });
  await t.step("is not built with a wrong type, or with a module of Node", async () => {
    const wrong = "export default (_: Lux9.Input, { n }: Lux9.Parameters) =>\n  n.trim();";
    await rejects(
      built(folder, { "main.ts": wrong }),
      /'trim' does not exist on type 'number'[^]*main\.ts:2/,
    );
    await Deno.writeTextFile(join(folder, "build.json"), '{"script": "main.js"}');
    const impure = 'import { readFileSync } from "node:fs";\nexport default () => readFileSync("a");';
    await rejects(
      built(folder, { "main.js": impure }),
      /main\.js imports node:fs, which a translator does not have/,
    );
  });

  await t.step("one file can be run, and replaces a working version only if it loads", async () => {
    const file = join(node.home, "lone.js");
    const lux9 = (...words: string[]) =>
      run(LAUNCHER, ["--home", node.home, ...words], { cwd: node.home, timeoutMs: 240_000 });
    await Deno.writeTextFile(file, "export default (input, { n }) => n;");
    equal((await lux9("run", "lone.js:n=01067", file)).stdout, "01067");
    equal((await lux9("translator", "install", file)).code, 0);
    await Deno.writeTextFile(file, "const text = document.title;\nexport default () => text;");
    match(
      (await lux9("translator", "install", file)).stderr,
      /lone\.js:1.*document.*fails while it is loaded/s,
    );
    equal(await read("lone:n=1", ""), "1");
    match(await read("lone:37", ""), /"37" has no name: write NAME=VALUE/);
  });

  await t.step("translator test says when a script has no image, and why", async () => {
    const project = join(node.home, "dice");
    await Deno.mkdir(project);
    await Deno.writeTextFile(`${project}/manifest.yaml`, "name: dice\n");
    await Deno.writeTextFile(`${project}/cases.yaml`, "- {name: plain, input: a, output: a}\n");
    for (
      const [load, note] of [
        ["Date.now()", /no image.*date/],
        ["Math.random()", /no image.*uses random numbers/],
      ] as const
    ) {
      const code = `${load}; export default (input) => input.text()`;
      await Deno.writeFile(`${project}/module.wasm`, scriptModule(code, {}, { files: [], lines: [] }));
      const tested = await run(LAUNCHER, ["--home", node.home, "translator", "test", project]);
      equal(tested.code, 0, tested.stderr);
      match(tested.stderr, note);
    }
  });

  await t.step("dev installs at each save, unless a case fails", async () => {
    const project = join(node.home, "live");
    await newTranslator(project, "live", "ts");
    const save = (name: string, text: string) => Deno.writeTextFile(join(project, name), text);
    await save("cases.yaml", "- {name: keeps a, input: a, output: a}");
    await save("main.ts", "export default (input: Lux9.Input) => input.text();");
    const dev = new Deno.Command(LAUNCHER, {
      args: ["translator", "dev", "--home", node.home],
      cwd: project,
      stdout: "piped",
    }).spawn();
    const reader = dev.stdout.pipeThrough(new TextDecoderStream()).getReader();
    const round = async () => {
      let printed = "";
      while (!printed.includes("Watching")) {
        const { value, done } = await reader.read();
        ok(!done, printed);
        printed += value;
      }
      return printed;
    };
    try {
      match(await round(), /1 passed, 0 failed\nlive 1\.0\.0: \d+ B/);
      equal(await read("live", "ab"), "ab");
      await save("main.ts", "export default () => 'wrong';");
      match(await round(), /FAIL {2}keeps a[^]*Not installed/);
      equal(await read("live", "abc"), "abc");
      await save("main.ts", "export default (input: Lux9.Input) => input.text()[0];");
      await round();
      equal(await read("live", "abc"), "a");
    } finally {
      dev.kill("SIGINT");
      while (!(await reader.read()).done);
    }
    equal((await dev.status).code, 130);
  });

  await t.step(
    "shares one compiled QuickJS with js and with its other versions, in one confined process",
    async () => {
      equal(await read("js:input.toUpperCase()", "é"), "É");
      equal(
        [...Deno.readDirSync(join(node.home, "cache/compiled"))].filter(({ isFile, name }) =>
          isFile && name !== "self-test"
        ).length,
        1,
      );
      const status = JSON.parse(await text(tree, "/proc/translators/status.json"));
      deepEqual([status.kind, status.state, status.restarts], ["process", "running", 0]);
      match(await text(tree, "/proc/translators/fences"), /^files /);
    },
  );
});
