import assert from "node:assert/strict";
import { cloningFolder, PACKS } from "../../../state/volume/mod.ts";
import { removeReplica } from "./materialize.ts";

Deno.test("a failed restore gives its room back while a pack is still open", async () => {
  await using stack = new AsyncDisposableStack();
  const root = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const packs = `${cloningFolder(`${root}/volume`)}/${PACKS}`;
  await Deno.mkdir(packs, { recursive: true });
  await Deno.writeTextFile(`${packs}/000001`, "contents");
  using pack = await Deno.open(`${packs}/000001`);
  await removeReplica(`${root}/volume`);
  assert.equal((await pack.stat()).size, 0);
  assert.deepEqual([...Deno.readDirSync(root)], []);
});
