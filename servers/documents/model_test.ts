/** The typed model on three nodes in memory. tests/documents/model_slow_test.ts runs it on real nodes. */
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import { seeded } from "../../state/disk/random.ts";
import { seeds } from "../../tests/support/seeds.ts";
import { newId } from "./merge/mod.ts";
import { MemoryNode } from "./testing/memory_node.ts";
import { TypedModel } from "./testing/typed_model.ts";

const STEPS = 40;
const ACTIONS = ["chunks", "chunks", "application", "connection", "script", "script", "editor", "restore"];

Deno.test("file edits keep what an application wrote, and all nodes agree", async () => {
  await using closing = new AsyncDisposableStack();
  const nodes: MemoryNode[] = [];
  for (let n = 0; n < 3; n++) nodes.push(closing.use(await MemoryNode.start()));
  const totals = { seeds: 0, saves: 0, refusals: 0 };
  for (const seed of seeds(2, 200)) {
    const model = new TypedModel(seeded(seed));
    await run(model, nodes).catch((cause) => {
      // Automerge's actors are random, so a seed repeats the edits but not always the winners.
      throw new Error(`seed ${seed}`, { cause });
    });
    totals.seeds++;
    totals.saves += model.saves;
    totals.refusals += model.refusals;
  }
  console.log(`  ${totals.seeds} seeds, ${totals.saves} saves, ${totals.refusals} refused as ambiguous`);
  assert.ok(totals.refusals <= totals.saves / 20, "too many saves were refused");
});

async function run(model: TypedModel, nodes: readonly MemoryNode[]): Promise<void> {
  const id = newId();
  let application = await nodes[0].sync(id, model.firstVersion());
  for (const node of nodes) await node.takeFrom(nodes[0], id);
  const editors = await Promise.all(nodes.map((node) => node.read(id)));
  for (let step = 0; step < STEPS; step++) {
    const i = model.random.below(nodes.length);
    const node = nodes[i];
    const action = model.pick(ACTIONS);
    if (action === "chunks") await node.takeFrom(model.pick(nodes), id);
    else if (action === "application") application = model.editAsApplication(application);
    else if (action === "connection") model.checkTypes(application = await node.sync(id, application));
    else if (action === "restore") {
      if (!model.random.chance(0.3)) continue;
      const before = await node.read(id);
      await node.restore(id, model.pick(await node.versions(id)));
      model.noteEdit({ ...before, $conflicts: [] }, { ...await node.read(id), $conflicts: [] });
    } else {
      const file = action === "editor" ? editors[i] : await node.read(id);
      if (action === "editor") editors[i] = await node.read(id);
      await model.editAndSave(file, (edited) => node.save(id, edited));
    }
  }

  application = await nodes[0].sync(id, application);
  // Each round may make repairs, which the next one spreads. They must come to an end.
  let copied = 1;
  for (let round = 0; copied > 0; round++) {
    assert.ok(round < 4, "the nodes keep writing");
    copied = 0;
    for (const to of nodes) for (const from of nodes) copied += await to.takeFrom(from, id);
    for (const node of nodes) await node.read(id);
  }
  await nodes[2].unload();
  const [file, ...others] = await Promise.all(nodes.map((node) => node.read(id)));
  const withoutTicket = (one: typeof file) => ({ ...one, $base: one.$base.split(" ")[0] });
  for (const other of others) assert.deepEqual(withoutTicket(other), withoutTicket(file));
  application = await nodes[1].sync(id, application);
  model.checkTypes(application);
  model.checkFile(application.key);
  await model.checkNoneVanished(() => nodes[0].read(id), (edited) => nodes[0].save(id, edited));
  Automerge.free(application);
  for (const node of nodes) await node.unload();
}
