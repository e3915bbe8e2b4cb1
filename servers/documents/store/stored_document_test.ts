// The quick tier's round trip through a document.
import assert from "node:assert/strict";
import { connect } from "lux9";
import { seeded } from "../../../state/disk/random.ts";
import { seeds } from "../../../tests/support/seeds.ts";
import { mem } from "../../mem/mod.ts";
import { Engine, newId, sha256 } from "../merge/mod.ts";
import { LIMITS } from "../settings.ts";
import { Catalog, Documents, Store } from "./mod.ts";

Deno.test("a mutated chunk with right checksums never hides the good ones, or blocks a save", async () => {
  const good = new Engine(60, () => {}).library.create({ actor: "aa" });
  const list = good.putObject("_root", "list", [1, "two", { three: 3 }]);
  good.commit(null, 0);
  const other = good.fork("bb");
  other.insertObject(list, 1, { text: "new" });
  other.delete(list, 2);
  other.put(list, 0, 5, "counter");
  other.increment(list, 0, 1);
  other.commit(null, 0);
  const originals = [other.saveSince(good.getHeads()), other.save()];
  const first = good.saveIncremental();
  good.put("_root", "last", true);
  good.delete(list, 0);
  good.commit(null, 0);
  const last = good.saveIncremental();

  await using tree = await connect(mem({ uid: "owner", gid: "owner" }) as never);
  using catalog = new Catalog(":memory:", () => {});
  const store = new Store(tree, "/store");
  await store.prepare();
  const documents = new Documents(store, catalog, { ...LIMITS, idleSec: 0 });
  for (const seed of [381, 383, 417, ...seeds(20, 2000)]) {
    const random = seeded(seed);
    const id = newId();
    const bad = originals[+random.chance(0.2)].slice();
    for (let n = random.below(2); n >= 0; n--) {
      bad[44 + random.below(bad.length - 44)] ^= 1 << random.below(8);
    }
    bad.set(sha256(bad.subarray(8)).subarray(0, 4), 4);
    for (const bytes of [first, bad, last]) await store.addChunk(id, bytes);
    try {
      assert.equal((await documents.view(id)).contents.last, true);
      await documents.use(id, "save", (one) => one.change((doc) => doc.put("_root", "saved", true)));
      await documents.close();
      documents.loaded.get(id)!.stored.unload();
      const { last, saved } = (await documents.view(id)).contents;
      assert.deepEqual([last, saved], [true, true]);
      // A new client gets it in this form.
      await documents.use(id, "read", (one) => one.read((doc) => doc.saveAndVerify()));
    } catch (cause) {
      throw new Error(`seed ${seed}`, { cause });
    }
  }
  await documents.close();
});
