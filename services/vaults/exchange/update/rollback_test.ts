import assert from "node:assert/strict";
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { FolderStore } from "../../store/mod.ts";
import { type Copy, World } from "../testing/vaults.ts";
import { slow } from "../../../../tests/support/form.ts";

const SHORT = { journal: { records: 4, bytes: 1 << 20 } };
const LOST = 8;

/** Gives each file a record of its own, so that the branches' lengths are known. */
async function writeFiles(copy: Copy, prefix: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    await copy.write(`${prefix}-${i}`, `${prefix} ${i}`);
    await copy.store.caughtUp();
  }
}

async function checkFiles(copy: Copy, prefix: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) assert.equal(await copy.text(`${prefix}-${i}`), `${prefix} ${i}`);
}

/** A replica whose home went back to a snapshot that is older than the vault's log. */
async function rolledBack(world: World, options?: typeof SHORT): Promise<Copy> {
  const first = await world.copy();
  await first.write("both", "before");
  await writeFiles(first, "stored", 1);
  await first.update();
  await writeFiles(first, "unsent", 1);
  await first.close();
  const { secret, memory, store: { folder } } = first;
  const snapshot = world.path();
  cpSync(folder, snapshot, { recursive: true });

  const lost = Object.assign(await world.copy(folder, SHORT), { secret, memory });
  await lost.update();
  await lost.write("both", "lost edit");
  await writeFiles(lost, "lost", LOST);
  await lost.store.collect();
  await lost.update({ checkpoints: "now" });
  assert.notDeepEqual(lost.memory.head!.floor, []);
  await lost.close();

  // The database keeps its inode, as when a virtual machine is reset.
  for (const { name } of Deno.readDirSync(folder)) {
    if (name !== "index.sqlite") rmSync(`${folder}/${name}`, { recursive: true });
  }
  writeFileSync(`${folder}/index.sqlite`, readFileSync(`${snapshot}/index.sqlite`));
  cpSync(snapshot, folder, { recursive: true, force: false });
  return Object.assign(await world.copy(folder, options), { secret, memory });
}

for (const count of [2, LOST, LOST + 3]) {
  Deno.test(`a rollback past the vault's log keeps ${count} new files and ${LOST} lost ones`, async () => {
    await using world = new World();
    const copy = await rolledBack(world);
    await copy.write("both", "new edit");
    await writeFiles(copy, "new", count);
    await copy.update();
    await checkFiles(copy, "stored", 1);
    await checkFiles(copy, "unsent", 1);
    await checkFiles(copy, "lost", LOST);
    await checkFiles(copy, "new", count);
    const conflicts = copy.dump().join(" ").match(/[\w-]+\.conflict-[\w-]+/g) ?? [];
    const edits = await Promise.all(["both", ...conflicts].map((name) => copy.text(name)));
    assert.deepEqual(edits.sort(), ["lost edit", "new edit"]);
    assert.ok(copy.store.index.meta("rolledBack"));
    const { folder, problems } = await world.restore();
    assert.deepEqual(problems, []);
    assert.deepEqual((await world.copy(folder)).dump(), copy.dump());
  });
}

slow.test("a rollback is refused, and both sides stay whole, if the new records are pruned too", async () => {
  await using world = new World();
  const copy = await rolledBack(world, SHORT);
  await writeFiles(copy, "new", 3 * LOST);
  await copy.store.collect();
  // The second attempt starts from the head that the first one has remembered.
  const refusal = { message: /rolled back.*lux9 vault restore/, errorKind: "unmergeable-rollback" };
  for (let i = 0; i < 2; i++) await assert.rejects(copy.update(), refusal);
  await checkFiles(copy, "new", 3 * LOST);
  await checkFiles(await world.copy((await world.restore()).folder), "lost", LOST);

  world.connect = () => new FolderStore(`${world.root}/another`);
  copy.memory = { admitted: [] };
  await copy.update();
  await checkFiles(await world.copy((await world.restore()).folder), "new", 3 * LOST);
});
