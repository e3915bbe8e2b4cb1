import assert from "node:assert/strict";
import { decodeDescriptor } from "../chunks/mod.ts";
import { copyKey, newCopyKey } from "../record/mod.ts";
import { meet as meetBySessions } from "../sync/testing/channel.ts";
import type { SyncStore } from "../sync/mod.ts";
import { type Copy, meet, World } from "../testing/copies.ts";

const NOTHING = { everything: 0, hourly: 0, daily: 0 };

function collect(copy: Copy): void {
  const { packs } = copy.writer.garbage.collect(NOTHING);
  copy.index.renew();
  copy.writer.garbage.removePacks(packs);
}

function storeOf(copy: Copy, beforeTake = () => {}): SyncStore & Disposable {
  return copy.writer.copy.store({
    name: "",
    heals: false,
    take: (records, absent) => {
      beforeTake();
      const { number } = copy.log("receive", {});
      copy.apply();
      const refused = copy.writer.copy.receive({ records, chunks: [], absent }, number, new Set());
      copy.index.renew();
      return Promise.resolve(refused);
    },
  });
}

const begun = (first: Copy) => {
  first.writer.copy.letIn(copyKey(newCopyKey()).publicKey);
  first.write("file", "begun");
};

Deno.test("a file removed and collected here keeps its contents if another replica concurrently linked or moved it", async () => {
  for (const act of [(copy: Copy) => copy.ln("file", "name"), (copy: Copy) => copy.mv("file", "name")]) {
    await World.with(2, ([a, b]) => {
      a.write("file", "written since");
      a.rm("file");
      collect(a);
      act(b);
      assert.deepEqual(meet([a, b]), ["name = written since"]);
    }, begun);
  }
});

Deno.test("without other replicas, a removed file's contents are collected", async () => {
  await World.with(1, ([copy]) => {
    copy.write("file", "passing ".repeat(99));
    copy.write("other", "staying");
    const [passing, staying] = ["file", "other"].map((path) => decodeDescriptor(copy.row(path).content!).id!);
    copy.rm("file");
    collect(copy);
    const store = storeOf(copy);
    assert.deepEqual([store.hasChunk(passing), store.hasChunk(staying)], [false, true]);
  });
});

Deno.test("a fetched chunk is spared until no exchange relies on it", async () => {
  await World.with(2, async ([a, b]) => {
    b.write("file", "on its way ".repeat(99));
    const { id } = decodeDescriptor(b.row("file").content!);
    const bytes = storeOf(b).chunk(id!)!;
    const isHere = (store: SyncStore) => {
      collect(a);
      return store.hasChunk(id!);
    };
    const one = storeOf(a);
    const other = storeOf(a);
    const third = storeOf(a);
    assert.ok(one.putChunk(id!, bytes));
    await other.take([], []);
    assert.ok(isHere(one), "the other one took in something else");
    await one.take([], []);
    assert.ok(!isHere(third), "nothing names it");
    assert.ok(one.putChunk(id!, bytes) && other.hasChunk(id!));
    one[Symbol.dispose]();
    assert.ok(isHere(other), "the first one was cut off");
    other[Symbol.dispose]();
    third[Symbol.dispose]();
    assert.ok(!isHere(storeOf(a)));
  }, begun);
});

Deno.test("verify accepts old versions whose contents the peer did not have", async () => {
  await World.with(2, async ([a, b]) => {
    a.write("file", "one");
    a.write("file", "two");
    collect(a);
    const limits = { fillBytes: 1, windowBytes: 1, batchBytes: 1 };
    const [, session] = await meetBySessions(storeOf(a), storeOf(b), { limits });
    assert.equal(session.ending?.kind, "done");
    assert.equal(session.summary.absent, 1);
    b.check();
    assert.deepEqual(b.tree(), ["file = two"]);
  }, begun);
});

Deno.test("a dead chunk that an exchange found present, and did not ask for, stays until the exchange ends", async () => {
  await World.with(1, ([copy]) => {
    copy.write("file", "the other copy is about to name this");
    const id = decodeDescriptor(copy.row("file").content!).id!;
    copy.rm("file");
    {
      using store = storeOf(copy);
      assert.ok(store.hasChunk(id));
      collect(copy);
      assert.ok(copy.index.chunks.find(id));
    }
    collect(copy);
    assert.equal(copy.index.chunks.find(id), undefined);
  });
});

Deno.test("a chunk that a broken exchange left behind is spared for the next one", async () => {
  await World.with(2, ([a, b]) => {
    b.write("file", "on its way");
    const id = decodeDescriptor(b.row("file").content!).id!;
    {
      using broken = storeOf(a);
      assert.ok(broken.putChunk(id, storeOf(b).chunk(id)!));
    }
    using next = storeOf(a);
    assert.ok(next.hasChunk(id));
    collect(a);
    assert.ok(a.index.chunks.find(id));
  }, begun);
});

Deno.test("contents that are collected while the records of a broken exchange wait are fetched again", async () => {
  await World.with(2, async ([a, b]) => {
    b.write("file", "on its way");
    const broken = storeOf(a, () => {
      broken[Symbol.dispose]();
      collect(a);
    });
    await meetBySessions(broken, storeOf(b));
    a.check();
    await meetBySessions(storeOf(a), storeOf(b));
    assert.deepEqual(a.tree(), ["file = on its way"]);
  }, begun);
});
