import assert from "node:assert/strict";
import { AntiEntropy } from "../../../mesh/replication/anti_entropy/mod.ts";
import { connect, get, keyOf, put } from "../../../mesh/replication/anti_entropy/testing/volumes.ts";
import { copyKey } from "../../../state/record/mod.ts";
import { verify } from "../../../state/worker/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { World } from "./testing/vaults.ts";

for (const role of ["writer", "reader"]) {
  Deno.test(`the changes of a restored replica reach a ${role} that does not use the vault again`, async () => {
    await using world = new World();
    const survivor = await world.copy();
    await survivor.write("old", "before the loss");
    await survivor.update();
    const restored = await world.copy((await world.restore()).folder);
    const stores = [survivor.store, restored.store];
    const members = new Map(
      stores.map((
        { index },
        i,
      ) => [copyKey(index.meta("secret") as Uint8Array).publicKey.toHex(), keyOf(i + 1)]),
    );
    const changers = new Set(role === "writer" ? [keyOf(1), keyOf(2)] : [keyOf(2)]);
    using stack = new DisposableStack();
    const nodes = stores.map((store, i) => {
      const key = keyOf(i + 1);
      const copies = stack.use(new AntiEntropy({ store, self: { key, name: `node${i + 1}` } }));
      copies.allow({ isReader: !changers.has(key), members, changers });
      return { store, copies, troubles: [] };
    });
    put(restored.store, "new", "after the restore");
    connect(nodes, 0, 1);
    await until("the change has arrived", () => get(survivor.store, "new") === "after the restore");
    await until("both are equal", () => survivor.store.index.heads() === restored.store.index.heads());
    stack.dispose();
    await survivor.close();
    assert.deepEqual(verify(survivor.store.folder).problems, []);
  });
}
