import assert from "node:assert/strict";
import { join } from "node:path";
import { exists, PROGRAM_ROOT } from "../os/mod.ts";
import { LIMITS, ORDER, SIDE_DOORS, WITHOUT_FILE_CYCLES } from "./import_rules.ts";
import { brokenPaths } from "./paths_in_strings.ts";
import { check, checkCycles, type Import, importsOf } from "./imports.ts";

const at = (file: string, target: string | undefined, specifier = `./${target}`): Import => ({
  file,
  line: 3,
  column: 1,
  specifier,
  target,
});

Deno.test("check allows what points the right way", () => {
  assert.deepEqual(
    check([
      at("9p/server/engine.ts", "9p/error.ts"),
      at("servers/mem/mem.ts", "9p/mod.ts"),
      at("servers/mem/mem.ts", "servers/mem/inode.ts"),
      at("namespace/guard.ts", "policies/mod.ts"),
      at("services/tree.ts", "servers/host/mod.ts"),
      at("tests/conformance/wire.ts", "9p/wire/codec.ts"),
      at("9p/client/tree_test.ts", "servers/mem/mod.ts"),
      at("node/config/schema/config.ts", undefined, "yaml"),
      at("servers/host/host.ts", undefined, "node:path"),
    ]),
    [],
  );
});

Deno.test("checkCycles finds a cycle between sibling folders, also through a file beside them", () => {
  const filesOf = (...imports: Import[]) =>
    checkCycles(imports).map((cycle) => cycle.map(({ file }) => file));
  const there = at("node/a/deep/x.ts", "node/b/y.ts");
  assert.deepEqual(filesOf(there, at("node/b/z.ts", "node/a/mod.ts")), [["node/a/deep/x.ts", "node/b/z.ts"]]);
  assert.deepEqual(
    filesOf(there, at("node/b/z.ts", "node/tree.ts"), at("node/tree.ts", "node/a/mod.ts")),
    [["node/a/deep/x.ts", "node/b/z.ts", "node/tree.ts"]],
  );
  assert.deepEqual(
    filesOf(at("mesh/network/connections/a.ts", "node/b/y.ts"), at("node/c.ts", "mesh/consensus/dag/d.ts"))
      .length,
    1,
  );
  assert.deepEqual(filesOf(there, at("node/b/z_test.ts", "node/a/mod.ts")), []);
  assert.deepEqual(filesOf(at("node/a/x.ts", "node/tree.ts"), at("node/tree.ts", "node/a/x.ts")), []);
});

Deno.test("checkCycles finds a cycle between files only in the folders that must have none", () => {
  const circleIn = (folder: string) =>
    checkCycles([
      at(`${folder}/a.ts`, `${folder}/inner/b.ts`),
      at(`${folder}/inner/b.ts`, `${folder}/c.ts`),
      at(`${folder}/c.ts`, `${folder}/a.ts`),
    ]).map((cycle) => cycle.map(({ file }) => file));
  assert.deepEqual(circleIn("9p/server"), [["9p/server/a.ts", "9p/server/inner/b.ts", "9p/server/c.ts"]]);
  assert.deepEqual(circleIn("9p/client"), []);
});

Deno.test("check names what points the wrong way, with the reason", () => {
  const forbidden: [string, string, RegExp][] = [
    ["9p/mod.ts", "servers/mem/mod.ts", /9p\/ comes before servers\//],
    ["node/config/schema/config.ts", "services/cpu/service.ts", /node\/ comes before services\//],
    [
      "servers/mem/mem.ts",
      "servers/host/mod.ts",
      /servers\/mem may import only os lib 9p: .*no other server/,
    ],
    ["servers/mem/mem.ts", "9p/server/engine.ts", /9p is entered by 9p\/mod\.ts/],
    ["servers/mem/mem.ts", "namespace/mod.ts", /servers\/mem may import only/],
    ["policies/may.ts", "9p/mod.ts", /policies may import only os lib:/],
    ["cli/main.ts", "tests/interop/command.ts", /is not shipped/],
    ["cli/main.ts", "servers/mem/mem.ts", /servers\/mem is entered by servers\/mem\/mod\.ts/],
    ["misc/x.ts", "9p/mod.ts", /misc is not in ORDER/],
  ];
  for (const [file, target, reason] of forbidden) {
    const violations = check([at(file, target)]);
    assert.equal(violations.length, 1, `${file} -> ${target}`);
    assert.match(violations[0].reason, reason);
    assert.equal(violations[0].line, 3);
  }
});

Deno.test("check wants packages by their name in deno.json", () => {
  for (const specifier of ["npm:zod@4", "jsr:@std/path", "https://example.com/mod.ts"]) {
    assert.match(check([at("cli/main.ts", undefined, specifier)])[0].reason, /pinned in deno\.json/);
  }
});

Deno.test("importsOf finds every kind of import with its line", async () => {
  const root = await Deno.makeTempDir({ prefix: "lux9-imports-test-" });
  try {
    await Deno.writeTextFile(join(root, "deno.json"), "{}");
    await Deno.mkdir(join(root, "9p"));
    await Deno.mkdir(join(root, "servers/mem"), { recursive: true });
    for (const name of ["a", "b", "c", "d"]) {
      await Deno.writeTextFile(join(root, `9p/${name}.ts`), "export type T = 1;\nexport const t = 1;\n");
    }
    await Deno.writeTextFile(
      join(root, "servers/mem/mod.ts"),
      [
        'import type { T } from "../../9p/a.ts";',
        "// import './nothing.ts';",
        'export { t } from "../../9p/b.ts";',
        'type U = import("../../9p/c.ts").T;',
        'export const late = async (): Promise<[T, U]> => [(await import("../../9p/d.ts")).t, 1];',
      ].join("\n"),
    );
    const files = ["9p/a.ts", "9p/b.ts", "9p/c.ts", "9p/d.ts", "servers/mem/mod.ts"];
    const found = await importsOf(root, files);
    assert.deepEqual(
      found.map(({ file, line, target }) => `${file}:${line} ${target}`),
      ["1 9p/a", "3 9p/b", "4 9p/c", "5 9p/d"].map((text) => `servers/mem/mod.ts:${text}.ts`),
    );
    assert.equal(check(found).length, 4);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("importsOf refuses a file that does not parse and an import of nothing", async () => {
  const root = await Deno.makeTempDir({ prefix: "lux9-imports-test-" });
  try {
    await Deno.writeTextFile(join(root, "deno.json"), "{}");
    await Deno.writeTextFile(join(root, "bad.ts"), "export const = ;\n");
    await assert.rejects(importsOf(root, ["bad.ts"]), /bad\.ts/);
    await Deno.writeTextFile(join(root, "bad.ts"), 'import "./missing.ts";\n');
    await assert.rejects(importsOf(root, ["bad.ts"]), /missing\.ts/);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});

Deno.test("the rules name only folders and files that exist", () => {
  const named = [
    ...ORDER,
    ...SIDE_DOORS,
    ...WITHOUT_FILE_CYCLES,
    ...LIMITS.flatMap(([own, others]) => `${own} ${others}`.split(" ")),
  ];
  assert.deepEqual(named.filter((path) => !exists(`${PROGRAM_ROOT}/${path.replace("*", "")}`)), []);
});

Deno.test("brokenPaths finds strings that name no file, and a root that is found by depth", () => {
  const url = (path: string) => `new URL("${path}", import.meta.url)`;
  const lines = [
    url("main.ts"),
    url("gone.ts"),
    '"./main.ts" "../gone.ts"',
    '"os/mod.ts" "os/gone.ts"',
    url("../"),
  ];
  assert.deepEqual(brokenPaths("cli/a.ts", lines.join("\n")).map(({ line, reason }) => `${line} ${reason}`), [
    "2 cli/gone.ts does not exist",
    "3 gone.ts does not exist",
    "4 os/gone.ts does not exist",
    "5 use PROGRAM_ROOT of os/mod.ts",
  ]);
});
