/** The files of translators in Python, the lists that name them, and the memory images of scripts. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { deflateSync } from "node:zlib";
import { isWithin, NineError } from "../../../os/mod.ts";
import { PackedTrees } from "../../../translators/engine/guest/files/packed_trees.ts";
import { contentsOf, type TreeNode } from "../../../translators/engine/guest/files/read_only_tree.ts";
import { RunStop } from "../../../translators/engine/guest/stop.ts";
import { packFiles } from "../../../translators/script/mod.ts";
import { declaredPaths } from "../../../translators/sdk/python/data_files.ts";
import { requirementFiles } from "../../../translators/sdk/python/requirements.ts";
import { type ScriptImage, ScriptImages } from "../../../translators/wasmtime/script_images.ts";
import { ofBytes, ofText, type Parser } from "./parsers.ts";

const FILES = ["/script/a.py", "/script/d/é"].map((path) => ({
  path,
  size: 8,
  deflated: deflateSync("contents"),
}));
const FRESH = Buffer.alloc(4 * 4096, 1);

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
  "scripts: memory images": ofBytes((bytes) => {
    const loaded = new Uint8Array(2 * FRESH.length);
    loaded.set(bytes.subarray(0, loaded.length));
    const images = new ScriptImages();
    images.add("hash", FRESH, loaded);
    const { memoryBytes, parts } = images.get("hash") as ScriptImage;
    const restored = Buffer.concat([FRESH], memoryBytes);
    for (const { at, bytes } of parts) restored.set(bytes, at);
    assert.ok(restored.equals(loaded));
  }, Buffer.concat([FRESH], 2 * FRESH.length)),
};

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
