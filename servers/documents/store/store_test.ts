import assert from "node:assert/strict";
import { connect, type Tree } from "lux9";
import { names } from "../../../tests/support/read_tree.ts";
import { mem } from "../../mem/mod.ts";
import { newId } from "../merge/mod.ts";
import { LIMITS } from "../settings.ts";
import { Catalog, Documents, Store } from "./mod.ts";

const inMemory = () => mem({ uid: "owner", gid: "owner" });

Deno.test("an acknowledged save survives a loss of power, also right after a compaction", async () => {
  const id = newId();
  let synced: string[] = [];
  await using tree: Tree = await connect({
    ...inMemory(),
    async fsync() {
      synced = await store.chunksOf(id);
    },
  } as never);
  const store = new Store(tree, "/store");
  await store.prepare();
  using catalog = new Catalog(":memory:", () => {});
  const documents = new Documents(store, catalog, LIMITS);

  /** The worst case: each removal has reached the disk, and no chunk that came after the last fsync. */
  async function contentsAfterLoss(): Promise<unknown> {
    await using disk = await connect(inMemory() as never);
    const left = new Store(disk, "/store");
    await left.prepare();
    for (const name of await names(tree, store.folderOf(id))) {
      if (synced.includes(name)) await left.addChunk(id, (await store.readChunk(id, name))!);
    }
    using catalog = new Catalog(":memory:", () => {});
    const restarted = new Documents(left, catalog, LIMITS);
    return (await restarted.view(id).finally(() => restarted.close())).contents;
  }

  let saves = 0;
  const save = () =>
    documents.use(id, "save", (one) => one.change((doc) => doc.put("_root", "saves", ++saves)));
  await save();
  assert.deepEqual(await contentsAfterLoss(), { saves: 1 });

  while ((await store.chunksOf(id)).length === saves) {
    assert.ok(saves < 200, "The chunks were never compacted");
    await save();
    await documents.close();
  }
  assert.deepEqual(await contentsAfterLoss(), { saves });
});
