/** The files of translators in Python, the lists that name them, and the interpreters of scripts. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { dirname } from "node:path";
import { deflateSync } from "node:zlib";
import { isWithin, NineError } from "../../../os/mod.ts";
import { PackedTrees } from "../../../translators/engine/guest/files/packed_trees.ts";
import { contentsOf, type TreeNode } from "../../../translators/engine/guest/files/read_only_tree.ts";
import { RunStop } from "../../../translators/engine/guest/stop.ts";
import {
  compiledHead,
  memoryAndCode,
  readCompiled,
  withMemory,
} from "../../../translators/engine/protocol/compiled_file.ts";
import { packFiles, scriptModule, splitInterpreter } from "../../../translators/script/mod.ts";
import { declaredPaths } from "../../../translators/sdk/python/data_files.ts";
import { requirementFiles } from "../../../translators/sdk/python/requirements.ts";
import { withPlainRequires, withRequireNotes } from "../../../translators/sdk/script/dynamic_require.ts";
import { loadingWithDocument, neededGlobals } from "../../../translators/sdk/script/free_globals.ts";
import { Packages } from "../../../translators/sdk/script/packages.ts";
import { ofFile } from "./hosting.ts";
import { ofBytes, ofText, type Parser } from "./parsers.ts";

const FILES = ["/script/a.py", "/script/d/é"].map((path) => ({
  path,
  size: 8,
  deflated: deflateSync("contents"),
}));
const MAPPED = withMemory(Uint8Array.of(1), Uint8Array.of(2));

export const SCRIPTS: Readonly<Record<string, Parser>> = {
  "scripts: packed trees": ofBytes(
    readTree,
    packFiles({ files: FILES, whole: ["/script/d"], omitted: ["/c"] }),
  ),
  "scripts: lux9_files": {
    count: 60,
    ...ofText((text) =>
      inFolder(async (folder) => {
        Deno.writeTextFileSync(`${folder}/a.txt`, "");
        // With a slash, a glob could search the whole machine.
        const paths = await declaredPaths(text.replaceAll("/", ""), folder, () => {});
        assert.ok(paths.every((path) => isWithin(path, folder)));
      }), `lux9_files: list = [\n  "a.txt", # "b"\n  '*.t?t',\n]\n`),
  },
  "scripts: requirements.txt": {
    count: 60,
    ...ofBytes((bytes) =>
      inFolder(async (folder) => {
        Deno.writeFileSync(`${folder}/requirements.txt`, bytes);
        assert.equal((await requirementFiles(folder))[0], `${folder}/requirements.txt`);
      }), Buffer.from('a==1 \\\n --hash=sha256:00 # c\n-r requirements.txt\n-f "."\nb[c] @ file:b%20.whl\n')),
  },
  "scripts: package.json": ofFile((file) => {
    const owner = { name: "a", version: "1.0.0", folder: dirname(file), dependencies: [] };
    Deno.renameSync(file, `${owner.folder}/package.json`);
    const packages = new Packages(owner.folder);
    packages.hasNodeVariant(owner);
    for (const name of ["b", "fs", "constructor"]) {
      packages.dependency(owner, name);
      assert.notEqual(typeof packages.browserReplacement(owner, name), "function");
    }
  }, '{"browser":{"fs":false},"exports":{"node":"./a.js"},"dependencies":{"b":"npm:@c/d@^1.2"}}'),
  "scripts: the sources of packages": ofText(
    (text) => {
      const lines = text.split("\n").length;
      assert.equal(withRequireNotes(withPlainRequires(text) ?? text).split("\n").length, lines);
      neededGlobals(text, new Set(["a.js"]));
      loadingWithDocument(text, new Set(["a.js"]));
    },
    'var $l = require;\n$l( "node:buffer" );\ntypeof __require == "function" && __require;\n',
    "// a.js\nlux9$document$.a(() => 1);\nif (typeof lux9$Buffer$) lux9$Buffer$.from();\nlux9$Buffer$.of();\n",
  ),
  "scripts: compiled files": ofFile((file, text) => {
    Deno.writeFileSync(file, Buffer.from(text, "latin1"));
    const compiled = readCompiled(file);
    if (compiled) {
      assert.deepEqual(memoryAndCode(compiled.code), { memory: Uint8Array.of(1), code: Uint8Array.of(2) });
    }
  }, Buffer.concat([compiledHead({ kind: "module", code: MAPPED }), MAPPED]).toString("latin1")),
  "scripts: the data of interpreters": ofBytes((bytes) => {
    const split = splitInterpreter(bytes);
    const expected = split && initialMemoryOf(new Uint8Array(bytes));
    if (!expected) throw new NineError("EINVAL", "It is no interpreter that can be split");
    assert.ok(expected.equals(split.memory));
    assert.ok(initialMemoryOf(split.wasm)!.equals(Buffer.alloc(expected.length)));
  }, scriptModule("", {}, { files: [], lines: [] })),
};

/** As V8 sets it up. Undefined if V8 refuses the module. */
function initialMemoryOf(wasm: Uint8Array<ArrayBuffer>): Buffer | undefined {
  try {
    const imports = { wasi_snapshot_preview1: { fd_write() {}, proc_exit() {} } };
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(wasm), imports);
    return Buffer.from((exports.memory as WebAssembly.Memory).buffer);
  } catch {
    return undefined;
  }
}

function readTree(bytes: Uint8Array): void {
  try {
    const nodes: TreeNode[] = [new PackedTrees().get("hash", () => bytes).root];
    for (const node of nodes) {
      if (node.file) assert.equal(Buffer.from(contentsOf(node)).toString(), "contents");
      nodes.push(...node.children.values());
    }
  } catch (thrown) {
    throw thrown instanceof RunStop ? new NineError("EINVAL", "The run was stopped") : thrown;
  }
}

async function inFolder(act: (folder: string) => Promise<void>): Promise<void> {
  const folder = Deno.makeTempDirSync({ prefix: "lux9-fuzz-" });
  try {
    await act(folder);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
}
