/** What the later stages of a pipeline get when an earlier one fails. */
import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { scriptModule } from "../../translators/script/mod.ts";
import { text } from "../support/read_tree.ts";
import { computingNode, test } from "./computing_node.ts";

const FINDER = `export default function* (input) {
  for (const line of input.lines()) if (line === "found") yield "found\\n";
}`;

async function installFinder(home: string): Promise<void> {
  const folder = `${home}/translators/finder`;
  await Deno.mkdir(folder, { recursive: true });
  await Deno.writeFile(`${folder}/module.wasm`, scriptModule(FINDER, {}, { files: [], lines: [] }));
  await Deno.writeTextFile(`${folder}/manifest.yaml`, "name: finder\n");
}

test("the matches of grep and of a script reach the next stage although the input fails later", async () => {
  await using computing = await computingNode([], { data: "volume", prepare: installFinder });
  const { tree } = computing;
  await tree.writeFile(
    "/data/cut.gz",
    gzipSync(`found\n${"some other line\n".repeat(50_000)}`).subarray(0, -3),
  );
  for (const finder of ["grep:found", "finder"]) {
    assert.equal(await text(tree, `/x/gunzip,${finder},head:1/data/cut.gz`), "found\n");
    await assert.rejects(text(tree, `/x/gunzip,${finder},head:2/data/cut.gz`), { code: "EIO" });
  }
});
