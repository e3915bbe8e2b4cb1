/** The translators that f96febb5 built and installed in its used home. Their sources are gone. */
import assert from "node:assert/strict";
import type { Tree } from "../../9p/mod.ts";

export async function checkUsedTranslators(t: Deno.TestContext, tree: Tree): Promise<void> {
  // No cached result can answer for this input.
  const word = crypto.randomUUID();
  const loud = word.toUpperCase();
  const input = "/data/quiet/new.txt";
  await tree.writeFile(input, `${word}\nend\n`);

  await t.step("its TypeScript translator computes new files, also for its recipe", async () => {
    assert.equal(await tree.readText(`/x/shout:end=.${input}`), `${loud}.\nEND.\n`);
    assert.equal(await tree.readText("/data/loud/new.txt"), `${loud}!\nEND!\n`);
    assert.equal(await tree.readText("/data/loud/a.txt"), "HELLO!\nWORLD!\n");
  });

  await t.step("its WebAssembly translator computes a new file", async () => {
    assert.equal(await tree.readText(`/x/first:1${input}`), `${word}\n`);
  });

  await t.step("its tree translator shows a new file as a folder", async () => {
    const names = await Array.fromAsync(tree.list(`/x/rows${input}`), ({ name }) => name);
    assert.deepEqual(names.sort(), ["1", "2"]);
    assert.equal(await tree.readText(`/x/rows${input}/1`), `${word}\n`);
  });

  await t.step("its translator with an inverse writes back", async () => {
    assert.equal(await tree.readText(`/x/title${input}`), `${word}\n`);
    await tree.writeFile(`/x/title${input}`, "Plan\n");
    assert.equal(await tree.readText(input), "Plan\nend\n");
  });
}
