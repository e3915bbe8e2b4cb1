/** The files of translators in Python, the lists that name them, and the interpreters of scripts. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { deflateSync } from "node:zlib";
import { isWithin, NineError } from "../../../os/mod.ts";
import { PackedTrees } from "../../../translators/engine/guest/files/packed_trees.ts";
import { contentsOf, type TreeNode } from "../../../translators/engine/guest/files/read_only_tree.ts";
import { RunStop } from "../../../translators/engine/guest/stop.ts";
import { packFiles, scriptModule, splitInterpreter } from "../../../translators/script/mod.ts";
import { declaredPaths } from "../../../translators/sdk/python/data_files.ts";
import { requirementFiles } from "../../../translators/sdk/python/requirements.ts";
import { ofBytes, ofText, type Parser } from "./parsers.ts";

const FILES = ["/script/a.py", "/script/d/é"].map((path) => ({
  path,
  size: 8,
  deflated: deflateSync("contents"),
}));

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
