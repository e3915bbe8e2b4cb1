import assert from "node:assert/strict";
import { flip } from "../../../../tests/support/flip.ts";
import { newPaperKey } from "../../format/mod.ts";
import { World } from "../testing/vaults.ts";
import type { UpdateJob } from "./update_job.ts";

Deno.test("a node that does not know a vault refuses to start a new backup over it", async (t) => {
  await using world = new World();
  const owner = await world.copy();
  await owner.write("file", "the only copy");
  await owner.update();
  const stranger = await world.copy();
  await stranger.write("other", "text");
  const contents = () => new Map(world.files().map((path) => [path, Deno.readFileSync(path)]));

  async function assertRefused(job: Partial<UpdateJob>, reason: RegExp): Promise<void> {
    const before = contents();
    await assert.rejects(stranger.update(job), reason);
    assert.deepEqual(contents(), before);
  }

  const { paperKey } = world;
  await t.step("without a key", () => assertRefused({}, /not sealed for this node/));
  await t.step(
    "with a wrong key",
    async () => assertRefused({ paperKey: await newPaperKey() }, /does not open/),
  );
  await t.step("for another volume", () => assertRefused({ paperKey }, /another volume/));
  await t.step("when both copies of the head are damaged", async () => {
    for (const path of world.files().filter((path) => /\.(head|spare)$/.test(path))) flip(path, 100);
    await assertRefused({ paperKey }, /head is damaged/);
  });
});

Deno.test("a half-copied vault, with objects but no head, is not taken for an empty one", async () => {
  await using world = new World();
  const owner = await world.copy();
  await owner.write("file", "the only copy");
  await owner.update();
  for (const path of world.files().filter((path) => /\.(head|spare)$/.test(path))) Deno.removeSync(path);
  const objects = world.files();
  owner.memory = { admitted: [] };
  await assert.rejects(owner.update({ audit: 0 }), /head is missing.*finish copying/);
  assert.deepEqual(world.files(), objects);
});
