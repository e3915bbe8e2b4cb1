/** The packages of these tests lie in the project's own node_modules, so no registry is asked. */
import assert from "node:assert/strict";
import os from "node:os";
import { dirname, join } from "node:path";
import { engineTest, source, testEngine } from "../../engine/testing/fixture.ts";
import { scriptRunner } from "../../engine/testing/script_runs.ts";
import { scriptModule, scriptOf } from "../../script/mod.ts";
import { buildTranslator } from "../build.ts";

/** Builds main.js, and returns its code and the warnings. `packages` has the files below node_modules. A URL makes a link. */
async function built(
  main: string,
  packages: Record<string, string | object>,
  environment: Record<string, string> = {},
): Promise<{ code: string; printed: string }> {
  const folder = await Deno.makeTempDir();
  const files = {
    "build.json": { script: "main.js", environment },
    "deno.json": { nodeModulesDir: "manual", compilerOptions: { strict: true } },
    "main.js": main,
    ...Object.fromEntries(Object.entries(packages).map(([path, text]) => [`node_modules/${path}`, text])),
  };
  try {
    for (const [path, text] of Object.entries(files)) {
      await Deno.mkdir(dirname(join(folder, path)), { recursive: true });
      if (text instanceof URL) await Deno.symlink(join(folder, text.pathname), join(folder, path));
      else {
        await Deno.writeTextFile(
          join(folder, path),
          typeof text === "string" ? text : JSON.stringify(text),
        );
      }
    }
    let printed = "";
    const onOutput = (bytes: Uint8Array) => printed += new TextDecoder().decode(bytes);
    const module = await buildTranslator(folder, { onOutput }).catch(({ message }) =>
      assert.fail(printed + message)
    );
    // The first two lines have the parameters' types and the source locations.
    return { code: scriptOf(await Deno.readFile(module)).split("\n").slice(2).join("\n"), printed };
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** The default export of a bundle. */
async function valueOf(code: string): Promise<unknown> {
  return (await import(`data:text/javascript,${encodeURIComponent(code)}`)).default;
}

/** The result of a bundle's default function in the sandbox, as JSON. */
async function resultOf(code: string): Promise<unknown> {
  await using test = testEngine({ trusts: () => false, workersMax: 1 });
  const module = source(scriptModule(code, {}, { files: [], lines: [] }).slice());
  const { output, notes, failure } = await scriptRunner(test.engine, module)();
  assert.equal(failure, undefined, notes);
  return JSON.parse(output);
}

const variants = (name: string, browser: string, more: object = {}) => ({
  [`${name}/package.json`]: { name, version: "1.0.0", main: "node.js", browser: "browser.js", ...more },
  [`${name}/node.js`]: 'module.exports = "node";',
  [`${name}/browser.js`]: `${browser}; module.exports = "browser";`,
  [`${name}/page.js`]: "exports.title = () => document.title;",
  [`${name}/worker.js`]: 'module.exports = "worker";',
});

/** A variant for Node that needs a missing module. */
const WITH_VM = 'require("vm").Script; module.exports = "node";';

Deno.test("bundle: a package gets its variant for Node, unless only the one for browsers can run", async () => {
  const names = ["plain", "page", "tests", "local", "worker", "lazy", "eager"];
  const { code, printed } = await built(
    `${names.map((name) => `import ${name} from "npm:${name}";`).join("")} export default [${names}];`,
    {
      ...variants("plain", ""),
      ...variants("page", 'require("./page.js")'),
      ...variants("lazy", 'require("./page.js")'),
      "lazy/node.js": WITH_VM,
      ...variants("eager", 'document.createElement("i")'),
      "eager/node.js": WITH_VM,
      ...variants("tests", 'if (typeof document === "object") document.title = "a"'),
      "tests/node.js": WITH_VM,
      ...variants("local", "exports.title = (document) => document.title"),
      "local/node.js": WITH_VM,
      ...variants("worker", "", {
        exports: { worker: "./worker.js", browser: "./browser.js", default: "./node.js" },
      }),
    },
  );
  assert.deepEqual(await valueOf(code), ["node", "node", "browser", "browser", "worker", "browser", "node"]);
  assert.match(
    printed,
    /^Warning: .*\n {2}eager: node:vm\n {2}lazy: document\n.*\nNote: .*: tests, local, lazy\n.*\n$/,
  );
});

Deno.test("bundle: what keeps a package from its variant for Node, and what does not", async () => {
  const needs = {
    fs: 'if (require("fs").existsSync("settings.json")) throw 1',
    os: 'require("os")',
    tries: 'try { require("fs"); } catch {}',
    computes: "globalThis.load = (name) => require(name)",
    creates: 'require("module").createRequire("/")("os")',
    mammoth: "",
  };
  const names = Object.keys(needs);
  const { code } = await built(
    `${
      [...names, "compiled"].map((name) =>
        `import ${name} from "npm:${name.replace(/^(fs|os)$/, "$1-user")}";`
      ).join("")
    }
    export default { ${names}, compiled };`,
    Object.assign(
      {
        ...variants("compiled", "", { browser: "browser.mjs" }),
        "compiled/browser.mjs": 'export default "browser";',
        "compiled/node.js": 'exports.__esModule = true; exports.default = "node";',
      },
      ...Object.entries(needs).map(([key, need]) => {
        const name = key.replace(/^(fs|os)$/, "$1-user");
        return { ...variants(name, ""), [`${name}/node.js`]: `${need}; module.exports = "node";` };
      }),
    ),
  );
  const chosen = Object.entries(await valueOf(code) as object);
  assert.deepEqual(chosen.filter(([, variant]) => variant !== "browser"), [["fs", "node"], ["os", "node"]]);
});

Deno.test("bundle: a package reads its own files, and no others", async () => {
  const { code, printed } = await built('export { default } from "npm:one";', {
    "one/package.json": { name: "one", version: "1.0.0" },
    "one/lib/code.js": "// é\u2028$& __dirname",
    "one/lib/other.js": "not named",
    "one/data/a.txt": "a",
    "one/data/link.txt": new URL("file:///secret.txt"),
    "one/data/up": new URL("file:///"),
    "one/data/.npmrc": "a secret",
    "one/large.txt": "x".repeat(8 * 2 ** 20 + 1),
    "one/node_modules/inner/a.txt": "a secret",
    "../secret.txt": "a secret",
    "one/index.js": `const fs = require("fs");
      module.exports = {
        fs,
        code: fs.readFileSync(require.resolve("./lib/code"), "utf8"),
        folder: __dirname + "/data",
        large: __dirname + "/large.txt",
        outside: __dirname + "/../../secret.txt",
      };`,
  });
  assert.equal(printed, "");
  assert.doesNotMatch(code, /a secret|not named|xxxx/);
  const { fs, folder, large, outside, ...read } = await valueOf(code) as
    & { fs: typeof import("node:fs") }
    & Record<"code" | "folder" | "large" | "outside", string>;
  assert.equal(read.code, "// é\u2028$& __dirname");
  assert.deepEqual(fs.readdirSync(folder), [".npmrc", "a.txt"]);
  assert.equal(await fs.promises.readFile(new URL(`file://${folder}/a.txt`), "utf8"), "a");
  assert.equal(await new Promise((done) => fs.stat(folder, (_, found) => done(found.isDirectory()))), true);
  assert.throws(() => fs.statSync(`${folder}/b.txt`), { code: "ENOENT" });
  assert.throws(() => fs.readFileSync(large), /large\.txt, a file that the build left out/);
  assert.throws(() => fs.existsSync(outside), /Scripts have no fs\.existsSync/);
  assert.throws(() => fs.writeFileSync(`${folder}/a.txt`, ""), /Scripts have no fs\.writeFileSync/);
});

Deno.test("bundle: createRequire loads what the build can resolve", async () => {
  const { code } = await built(
    `import { createRequire } from "node:module"; import one from "npm:one"; import two from "npm:one/two.mjs";
    export default [createRequire(import.meta.url)("./own.json"), ...one, ...two];`,
    {
      "../own.json": '"own"',
      "one/package.json": { name: "one", version: "1.0.0", main: "index.mjs" },
      "one/a.json": '"a"',
      "one/index.mjs": `import { createRequire as create } from "module";
        const require = create(import.meta.url);
        const __require = (name) => require(name);
        export default [require("./a.json"), __require("os").EOL, "const require = create(import.meta.url)"];`,
      "one/two.mjs": `import module from "node:module";
        const r = module.createRequire(import.meta.url ?? "/");
        let failure;
        try { r(["./a", "json"].reverse().join(".")); } catch ({ message }) { failure = message; }
        export default [r("./a.json"), r.resolve("./a.json"), ((r) => r("inner"))((text) => text), failure];`,
    },
  );
  assert.deepEqual(await valueOf(code), [
    "own",
    "a",
    "\n",
    "const require = create(import.meta.url)",
    "a",
    "/node_modules/one/a.json",
    "inner",
    'Dynamic require of "json../a" is not supported',
  ]);
});

Deno.test("bundle: names what a package lacks, and only a call of it fails", async () => {
  const { code, printed } = await built('import one from "npm:one"; export default one;', {
    "one/package.json": { name: "one", version: "1.0.0" },
    "one/index.js": `const fs = require("fs");
      let worker = "none";
      try { worker = require("worker_threads"); } catch {}
      module.exports = {
        values: [worker, process.platform, __dirname, require.resolve("./package.json")],
        read: () => fs.promises.readFile("a"),
        optional: () => require("absent"),
        compile: (bytes) => WebAssembly.compile(bytes),
      };`,
  });
  assert.match(printed, /^Warning: .*\n {2}one: WebAssembly, absent\n.*write a server.*\n$/);
  const one = await valueOf(code) as { values: unknown[]; read(): void; optional(): void };
  assert.deepEqual(one.values.slice(0, 4), [
    "none",
    "linux",
    "/node_modules/one",
    "/node_modules/one/package.json",
  ]);
  assert.throws(one.read, /Scripts have no fs\.promises\.readFile/);
  assert.throws(one.optional, { code: "MODULE_NOT_FOUND" });
});

Deno.test("bundle: a package whose browser variant lacks an export gets its variant for Node", async () => {
  const stub = (name: string, browser: string) => ({
    ...variants(name, "", { type: "module" }),
    [`${name}/node.js`]:
      'globalThis.compile = () => WebAssembly.compile(); export const a = "node", b = "node";',
    [`${name}/browser.js`]: browser,
  });
  const { code } = await built(
    `import { a } from "npm:named"; import * as all from "npm:all"; import { b } from "npm:whole";
    export default [a, all.a, b];`,
    {
      ...stub("named", "export {};"),
      ...stub("all", "export {};"),
      ...stub("whole", 'export const b = "browser";'),
    },
  );
  assert.deepEqual(await valueOf(code), ["node", "node", "browser"]);
});

Deno.test("bundle: questions about the machine and the account have fixed answers", async () => {
  const asked = Object.keys(os).filter((name) =>
    typeof Reflect.get(os, name) === "function" && name !== "setPriority"
  );
  const { code } = await built(
    `import os from "node:os";
    export default {
      answers: ${JSON.stringify(asked)}.map((name) => os[name]()),
      account: [os.userInfo().uid, os.homedir(), os.arch()],
      missing: [os.setPriority],
    };`,
    {},
  );
  const { answers, account, missing } = await valueOf(code) as Record<string, (() => void)[]>;
  assert.ok(answers.every((answer) => answer !== undefined));
  assert.doesNotMatch(code, /npm:buffer/, "Buffer is built in only where it is needed");
  assert.deepEqual(account, [1000, "/home/user", "x64"]);
  assert.throws(missing[0], /no os\.setPriority.*write a server/);
});

Deno.test("bundle: polyfills that differ from their hashes are left out, and the script still builds", async () => {
  await using registry = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response("forged"),
  );
  const { code, printed } = await built(
    'import one from "npm:one"; import "npm:two"; export default one;',
    {
      ...variants("two", ""),
      "two/node.js": 'module.exports = require("buffer");',
      "one/package.json": { name: "one", version: "1.0.0" },
      "one/index.js": 'module.exports = () => [require("events"), Buffer.alloc(1)];',
    },
    { NPM_CONFIG_REGISTRY: `http://127.0.0.1:${registry.addr.port}/` },
  );
  assert.match(
    printed,
    /two: node:buffer\n {2}one: Buffer, node:events\nBuffer and the modules of Node come from the npm [^]*checksum/,
  );
  assert.doesNotMatch(code, /forged/);
});

Deno.test("bundle: a browser variant that needs a page while its UMD wrapper runs gives way", async () => {
  const umd = (name: string, body: string) => ({
    ...variants(name, ""),
    [`${name}/node.js`]: WITH_VM,
    [`${name}/browser.js`]: `(function (root, factory) {
        typeof module === "object" ? module.exports = factory() : window.one = factory();
      })(this, function () { ${body}; globalThis.title = () => document.title; return "browser"; });`,
  });
  const { code } = await built(
    'import a from "npm:a"; import b from "npm:b"; import c from "npm:c"; export default [a, b, c];',
    {
      ...umd("a", "if (window.options) console.log(1)"),
      ...umd("b", "globalThis.hasPage && window.focus()"),
      ...umd("c", 'document.createElement("i")'),
    },
  );
  assert.deepEqual(await valueOf(code), ["node", "browser", "node"]);
});

Deno.test("bundle: names an imported package whose variant for Node can do more", async () => {
  const { printed } = await built(
    'import a from "npm:reads"; import b from "npm:same"; import c from "npm:outer"; export default [a, b, c];',
    {
      ...variants("reads", ""),
      "reads/node.js": WITH_VM,
      ...variants("same", ""),
      ...variants("inner", ""),
      "inner/node.js": WITH_VM,
      "outer/package.json": { name: "outer", version: "1.0.0" },
      "outer/index.js": 'module.exports = require("inner");',
    },
  );
  assert.match(
    printed,
    /^Note: .*variant for browsers.*: reads\n.*instructions for browsers.*write a server.*\n$/,
  );
});

Deno.test("bundle: the text of a function runs outside the bundle", async () => {
  const { code } = await built(
    `function outer() { const inner = () => "__name("; function other() {} return [inner(), inner.name, other.name]; }
    export default String(outer);`,
    {},
  );
  assert.deepEqual(new Function(`return ${await valueOf(code)}`)()(), ["__name(", "inner", "other"]);
});

/** An expression that tells in several ways whether its file is strict. */
const MODE_PROBES = `[
  function () { return typeof this; }(),
  function () { return typeof this; }.call(1),
  function (a) { arguments[0] = "written"; return a; }("kept"),
  ...[() => Object.freeze({ a: 1 }).a = 2, () => implicit = 3, () => (delete globalThis.implicit, 4)].map((probe) => {
    try { return probe(); } catch (thrown) { return thrown.name; }
  }),
  new class { method() { return function () { return typeof this; }(); } }().method(),
]`;

engineTest({
  name: 'bundle: only ES modules, classes and code with "use strict" are strict',
  async fn() {
    const { code } = await built(
      `import sloppy from "npm:one"; import strict from "npm:one/strict.js"; import inner from "npm:one/inner.js";
      import module from "npm:one/module.mjs"; import required from "npm:one/requires.js";
      import "npm:one/é plain.js"; import "npm:one/plain.mjs"; import own from "./node_modules/own.cjs";
      export default () => ({
        sloppy: [sloppy, globalThis.plain, own],
        strict: [strict, inner, module, required, globalThis.plainModule, ${MODE_PROBES}],
      });`,
      {
        "one/package.json": { name: "one", version: "1.0.0" },
        "one/index.js": `module.exports = ${MODE_PROBES};`,
        "one/é plain.js": `globalThis.plain = ${MODE_PROBES}; // No exports.`,
        "own.cjs": `module.exports = ${MODE_PROBES};`,
        "one/strict.js": `"use strict"; module.exports = ${MODE_PROBES};`,
        "one/inner.js": `module.exports = function () { "use strict"; return ${MODE_PROBES}; }();`,
        "one/module.mjs": `export default ${MODE_PROBES};`,
        "one/plain.mjs": `globalThis.plainModule = ${MODE_PROBES};`,
        "one/requires.js": 'module.exports = require("./required.mjs").default;',
        "one/required.mjs": `export default ${MODE_PROBES};`,
      },
    );
    assert.deepEqual(await resultOf(code), {
      sloppy: Array(3).fill(["object", "object", "written", 2, 3, 4, "undefined"]),
      strict: Array(6).fill(["undefined", "number", "kept", "TypeError", "ReferenceError", 4, "undefined"]),
    });
  },
});

engineTest({
  name: "bundle: a CommonJS file does not take itself for the main program",
  async fn() {
    const { code } = await built('import one from "npm:one"; export default () => one;', {
      "one/package.json": { name: "one", version: "1.0.0" },
      "one/index.js": "module.exports = [!module.parent, require.main === module];",
    });
    assert.deepEqual(await resultOf(code), [false, false]);
  },
});

engineTest({
  name: "bundle: a CommonJS file can have with statements",
  async fn() {
    const { code } = await built(
      'import one from "npm:one"; const name = Math.random(); export default () => [one, typeof name];',
      {
        "one/package.json": { name: "one", version: "1.0.0" },
        "one/index.js": `var name = "outer", found = ["with (a) b"];\r
          "é😀"; with ({ name: "first" }) found.push(name); with (/* empty */ {}) { found.push(name); }
          for (;;) with /* nested */ ({ name: "second" }) with (0, found) { push(name); break; }
          module.exports = found;`,
      },
    );
    assert.deepEqual(await resultOf(code), [["with (a) b", "first", "outer", "second"], "number"]);
  },
});

engineTest({
  name: "bundle: a script can name its variables like the globals that the build's own code uses",
  async fn() {
    const names = "Function Proxy Reflect String Number BigInt Math TypeError console performance".split(" ");
    const { code } = await built(
      `import load from "npm:one"; var ${names.map((name) => `${name} = []`)};
      function outer() { const inner = () => 1; return inner; }
      export default () => [[${names}].flat(), \`\${outer}\`.includes("__name"), process.hrtime().length, load("path")];`,
      {
        "one/package.json": { name: "one", version: "1.0.0" },
        "one/index.js": "module.exports = (name) => { try { require(name); } catch (e) { return e.name; } };",
      },
    );
    assert.deepEqual(await resultOf(code), [[], false, 2, "Error"]);
  },
});

Deno.test("bundle: names a package that has native code", async () => {
  const { printed } = await built('import one from "npm:one"; export default one;', {
    "one/package.json": {
      name: "one",
      version: "1.0.0",
      optionalDependencies: { "@one/linux-x64": "1.0.0" },
    },
    "one/index.js": "module.exports = () => globalThis.process;",
  });
  assert.match(printed, /^Warning: .*\n {2}one: native code\n.*write a server.*\n$/);
});

Deno.test("a require in JavaScript finds the file that Node finds, and NODE_ENV is only what the script sets", async () => {
  const { code } = await built('export { default } from "./own.cjs";', {
    "../own.cjs":
      'module.exports = [...[require("./a"), require("./b"), require("./c"), require("./d")].map(({ v }) => v), process.env.NODE_ENV, (process.env.NODE_ENV = "set", process.env.NODE_ENV)];',
    "../a.js": 'exports.v = "a.js";',
    "../a.ts": 'export const v = "a.ts";',
    "../b.json": { v: "b.json" },
    "../b.jsx": 'export const v = "b.jsx";',
    "../c/index.js": 'exports.v = "c/index.js";',
    "../c.ts": 'export const v = "c.ts";',
    "../d.ts": 'export const v = "d.ts";',
  });
  assert.deepEqual(await valueOf(code), ["a.js", "b.json", "c/index.js", "d.ts", undefined, "set"]);
});
