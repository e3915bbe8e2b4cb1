/** Code on this machine counts in a build's record, or the build refuses it. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { which } from "../../tests/interop/command.ts";
import { interopTest } from "../../tests/interop/interop_test_case.ts";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { buildScriptFile, buildTranslator } from "./build.ts";
import { changedSource, isOldBuild } from "./build_record.ts";
import { requirementsOf } from "./python/requirements.ts";

const WRITE_MODULE = "printf '\\0asm' >module.wasm";

function write(folder: string, files: Record<string, string | object>): void {
  for (const [path, text] of Object.entries(files)) {
    Deno.mkdirSync(dirname(join(folder, path)), { recursive: true });
    Deno.writeTextFileSync(join(folder, path), typeof text === "string" ? text : JSON.stringify(text));
  }
}

/** The module's text, or what a failed build has printed. */
async function built(script: string): Promise<string> {
  const decoder = new TextDecoder();
  let printed = "";
  return await buildScriptFile(script, "one", { onOutput: (bytes) => printed += decoder.decode(bytes) })
    .then(({ bytes }) => decoder.decode(bytes), ({ message }) => printed + message);
}

/** Builds the project `one`, and expects that a change of each file makes it stale. */
async function assertFollowed(top: string, files: Record<string, string>): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await buildTranslator(`${top}/one`);
    assert.equal(await changedSource(`${top}/one`), undefined);
    write(top, { [path]: text });
    assert.ok(await changedSource(`${top}/one`), path);
  }
}

Deno.test("a package and its dependencies are built from node_modules, where they may be patched", () =>
  inFolder(async (top) => {
    write(top, {
      "package.json": { dependencies: { "gray-matter": "^4.0.0" } },
      "node_modules/gray-matter/package.json": { name: "gray-matter", version: "4.0.2" },
      "node_modules/gray-matter/index.js": 'module.exports = ["own patch", require("kind-of")];',
      "node_modules/kind-of/index.js": 'module.exports = "inner patch";',
      "one/build.json": { script: "main.js" },
    });
    for (const name of ["npm:gray-matter@4.0.2", "npm:gray-matter", "gray-matter"]) {
      write(top, { "one/main.js": `export { default } from "${name}";` });
      assert.match(await built(`${top}/one/main.js`), /inner patch[^]*own patch/);
    }
    await assertFollowed(top, { "node_modules/kind-of/index.js": 'module.exports = "newer";' });
  }));

Deno.test("a patch that a package's variant for browsers leaves out gets a warning", () =>
  inFolder(async (top) => {
    const own = "node_modules/gray-matter";
    write(top, {
      "package.json": { dependencies: { "gray-matter": "4.0.2" } },
      [`${own}/package.json`]: { name: "gray-matter", version: "4.0.2", browser: "prebuilt.js" },
      [`${own}/prebuilt.js`]: "module.exports = 1;",
      [`${own}/index.js`]: 'require("vm").Script; module.exports = "own patch";',
      "one/build.json": { script: "main.js" },
      "one/main.js": 'export { default } from "gray-matter";',
    });
    let printed = "";
    await buildTranslator(`${top}/one`, { onOutput: (bytes) => printed += new TextDecoder().decode(bytes) });
    assert.match(printed, /Warning: \S*gray-matter\/index\.js differs from the registry's copy/);
    write(top, { [`${own}/index.js`]: 'module.exports = "newer";' });
    assert.ok(await changedSource(`${top}/one`));
  }));

Deno.test("a change of a file that a package reads makes the build stale", () =>
  inFolder(async (top) => {
    write(top, {
      "node_modules/reads/package.json": { name: "reads", version: "1.0.0" },
      "node_modules/reads/index.js":
        'module.exports = require("fs").readFileSync(__dirname + "/a.txt", "utf8");',
      "node_modules/reads/a.txt": "old",
      "one/build.json": { script: "main.js" },
      "one/main.js": 'export { default } from "../node_modules/reads/index.js";',
    });
    await assertFollowed(top, { "node_modules/reads/a.txt": "new" });
  }));

Deno.test("a local package is never taken from the registry, nor is that advised", () =>
  inFolder(async (top) => {
    write(top, { "lib/package.json": { name: "gray-matter" }, "lib/index.js": "export default 1;" });
    const manifests = [
      { dependencies: { "gray-matter": "file:lib" } },
      { dependencies: { "gray-matter": "*" }, workspaces: ["l*"] },
    ];
    for (const manifest of manifests) {
      for (const name of ["gray-matter", "npm:gray-matter"]) {
        write(top, { "package.json": manifest, "main.js": `export { default } from "${name}";` });
        const printed = await built(`${top}/main.js`);
        assert.match(printed, /takes gray-matter from \S*lib, not from the npm registry/);
        assert.doesNotMatch(printed, /Write "npm:/);
      }
    }
    write(top, {
      "package.json": { dependencies: { "gray-matter": "4.0.2" } },
      "patches/gray-matter+4.0.2.patch": "",
    });
    assert.match(await built(`${top}/main.js`), /4\.0\.2\.patch changes the package gray-matter/);
  }));

Deno.test("the files behind an import map count", () =>
  inFolder(async (top) => {
    write(top, {
      "one/build.json": { script: "main.js" },
      "one/deno.json": { imports: { "lib/": `file://${top}/lib/` } },
      "one/main.js": 'export { default } from "lib/a.js";',
      "lib/a.js": "export default 1;",
    });
    await assertFollowed(top, { "lib/a.js": "export default 2;" });
  }));

Deno.test("the headers and libraries on a compiler's search path count, and the files in its dependency file", () =>
  inFolder(async (top) => {
    const command = ["sh", "-c", `${WRITE_MODULE} # cc -I${top}/include -L ../libs -lwords main.c`];
    write(top, {
      "one/build.json": { command },
      "one/main.c": "#include <a.h>",
      "one/module.d": `module.wasm: main.c \\\n ${top}/a\\ crate/src/lib.rs\n`,
      "include/a.h": "#include <table.inc>",
      "a crate/Cargo.toml": "",
    });
    await assertFollowed(top, {
      "include/table.inc": "1",
      "libs/libwords.a": "1",
      "a crate/src/lib.rs": "1",
      "a crate/Cargo.toml": "1",
    });
  }));

Deno.test("the code in another folder counts if a command works there, or names a source there", () =>
  inFolder(async (top) => {
    const commands = ["cd ../ext && rustc m.rs", "make -C ../ext", `cd "${top}/ext"`, "rustc ../ext/m.rs"];
    for (const command of commands) {
      write(top, {
        "one/build.json": { command: ["sh", "-c", `${WRITE_MODULE} # ${command}`] },
        "ext/m.rs": "mod inner;",
      });
      await assertFollowed(top, { "ext/inner/mod.rs": `// ${command}` });
    }
  }));

interopTest(
  "the modules that Go replaces count",
  which("go") ? undefined : "needs go",
  () =>
    inFolder(async (top) => {
      write(top, {
        "one/build.json": { command: ["sh", "-c", WRITE_MODULE] },
        "one/go.mod": `module one\ngo 1.21\nrequire lib v0.0.0\nreplace lib => ${top}/lib\n`,
        "one/main.go": 'package main\nimport _ "lib"\n',
        "lib/go.mod": "module lib\n",
        "lib/a.go": "package lib\n",
      });
      await assertFollowed(top, { "lib/a.go": "package lib // changed\n", "lib/b.go": "package lib\n" });
    }),
);

Deno.test("a tool that trusts times is not run on a changed source with an old time", () =>
  inFolder(async (folder) => {
    write(folder, {
      "build.json": { command: ["./make"] },
      "make": `#!/bin/sh\n${WRITE_MODULE}`,
      "main.c": "1",
    });
    Deno.chmodSync(`${folder}/make`, 0o755);
    await buildTranslator(folder);
    write(folder, { "main.c": "2" });
    Deno.utimeSync(`${folder}/main.c`, 1, 1);
    await assert.rejects(buildTranslator(folder), /run touch .*main\.c/);
    write(folder, { "main.c": "2" });
    await buildTranslator(folder);
  }));

Deno.test("an editable Python package and a local repository are refused", () =>
  inFolder(async (folder) => {
    write(folder, { "requirements.txt": "-e ./lib\nb @ git+file:///b\n./lib", "lib/setup.py": "" });
    const { problems } = await requirementsOf(folder);
    assert.match(problems.join("\n"), /^.*Write \.\/lib without -e.*\n.*a commit's hash$/);
  }));

Deno.test("a record without a time is recognised as that of an earlier version", () =>
  inFolder(async (folder) => {
    write(folder, { "build.json": { command: ["sh", "-c", WRITE_MODULE] } });
    await buildTranslator(folder);
    assert.equal(await isOldBuild(folder), false);
    const { module, sources } = JSON.parse(Deno.readTextFileSync(`${folder}/.built.json`));
    write(folder, { ".built.json": { module, sources } });
    assert.equal(await isOldBuild(folder), true);
  }));
