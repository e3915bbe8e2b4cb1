// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import { commit, newId, unmixedContents } from "../merge/mod.ts";
import { versionAt } from "../files/history.ts";
import { MemoryNode } from "../testing/memory_node.ts";

const LONG = Array.from({ length: 100 }, (_, i) => `word${i}`).join(" ");
const valuesOf = (file: any) => file.$conflicts.map(({ value }: any) => value);

Deno.test("concurrent edits of a document", async (t) => {
  await using a = await MemoryNode.start();
  await using b = await MemoryNode.start();
  async function create(json: object): Promise<string> {
    const id = newId();
    await a.save(id, json);
    await b.takeFrom(a, id);
    return id;
  }
  /** Both nodes edit, and then each gets the other's chunks before either looks at them. */
  async function editApart(
    id: string,
    onA: (file: any) => unknown,
    onB: (file: any) => unknown,
  ): Promise<void> {
    await a.update(id, onA);
    await b.update(id, onB);
    await a.takeFrom(b, id);
    await b.takeFrom(a, id);
  }

  await t.step("two nodes repair a mixed text with the same change, also in a list", async () => {
    const id = await create({ keys: [LONG] });
    const texts = [`A ${LONG}`, `${LONG} 😀`];
    await editApart(id, (file) => file.keys = [texts[0]], (file) => file.keys = [texts[1]]);
    const onA = await a.sync(id);
    const onB = await b.sync(id);
    assert.deepEqual(Automerge.getHeads(onA), Automerge.getHeads(onB));
    assert.equal(typeof onA.keys[0], "string");
    assert.deepEqual([onA.keys[0], ...valuesOf(await a.read(id))].sort(), texts);
    for (const time of await a.versions(id)) {
      const { keys }: any = await a.documents.use(
        id,
        "history",
        (one) => one.read((doc) => unmixedContents(doc, versionAt(doc, time))),
      );
      assert.ok([LONG, ...texts].includes(keys[0]), time);
    }
    await a.update(id, (file) => [file.keys[0] += "!", file.$conflicts = []]);
    await b.takeFrom(a, id);
    assert.deepEqual(valuesOf(await b.read(id)), []);
  });

  await t.step("the same edit on two nodes is made once", async () => {
    const id = await create({ key: LONG });
    await editApart(id, (file) => file.key += "!", (file) => file.key += "!");
    const file = await a.read(id);
    assert.deepEqual([file.key, valuesOf(file)], [`${LONG}!`, []]);
  });

  await t.step("an editor's later saves stay in the document after a repair", async () => {
    const id = await create({ key: LONG });
    const editor = await a.read(id);
    await a.save(id, { ...editor, key: `${LONG} 1` });
    await b.update(id, (file) => file.key = `B ${LONG}`);
    await a.takeFrom(b, id);
    for (const key of [`${LONG} 2`, `${LONG} 3`]) await a.save(id, { ...editor, key });
    const file = await a.read(id);
    assert.equal(file.key, `${LONG} 3`);
    assert.ok(valuesOf(file).includes(`B ${LONG}`));
  });

  const contested = async () => {
    const id = await create({ items: [{ id: 2, n: 0 }, { id: 1 }], numbers: [7, 0] });
    const setAll = (n: number) => (file: any) => file.items[0].n = file.numbers[1] = n;
    await editApart(id, setAll(1), setAll(2));
    return { id, listed: (await a.read(id)).$conflicts };
  };
  const overwrite = (doc: any) => doc.items[0].n = doc.numbers[1] = 9;

  await t.step("a conflict outlasts moves and writes, until its entry is deleted", async () => {
    for (const hide of [overwrite, (doc: any) => [doc.items.shift(), doc.numbers[1] = doc.numbers[1] + 0]]) {
      const { id, listed } = await contested();
      assert.equal(listed.length, 2);
      const offline = Automerge.load<any>(Automerge.getAllChanges(await a.sync(id))[0]);
      await a.sync(id, Automerge.change(await a.sync(id), hide));
      assert.deepEqual((await a.read(id)).$conflicts, listed);
      // This change makes all later history one fork.
      await a.sync(id, Automerge.change(offline, (doc) => doc.late = true));
      await a.unload();
      assert.deepEqual((await a.read(id)).$conflicts, listed);
      await a.update(id, (file) => file.$conflicts.pop());
      await b.takeFrom(a, id);
      assert.deepEqual((await b.read(id)).$conflicts, listed.slice(0, 1));
    }
  });

  await t.step("a conflict inside the removed last item of a list is listed", async () => {
    const id = await create({ items: [{ id: 1, n: 0 }] });
    const stale = await a.read(id);
    await editApart(id, (file) => file.items[0].n = 1, (file) => file.items[0].n = 2);
    await a.save(id, { ...stale, items: [] });
    // A later change makes the end of the fork an earlier version.
    await a.update(id, (file) => file.later = true);
    await a.unload();
    assert.deepEqual((await a.read(id)).$conflicts.map(({ path }: any) => path), ["/items/0", "/items/0/n"]);
  });

  await t.step("a conflict that a save of version 0.4.0 has overwritten does not come back", async () => {
    for (const hide of [overwrite, (doc: any) => [doc.items.shift(), doc.numbers.pop()]]) {
      const { id } = await contested();
      await a.sync(id, Automerge.change(await a.sync(id), { message: 'lux9 {"timeMs":1}' }, hide));
      assert.deepEqual((await a.read(id)).$conflicts, []);
    }
  });

  await t.step("a write that has not seen an edit of the losing value leaves that edit listed", async () => {
    for (const message of ["of an application", 'lux9 {"timeMs":1}']) {
      const id = await create({});
      await a.update(id, (file) => file.item = { n: 1 });
      await b.update(id, (file) => file.item = { n: 2 });
      const offline = Automerge.merge(await a.sync(id), await b.sync(id));
      await editApart(id, (file) => file.item.n += 10, (file) => file.item.n += 10);
      await a.update(id, (file) => file.item = 0);
      const [lost] = valuesOf(await a.read(id));
      assert.ok(lost.n > 10);
      await a.sync(id, Automerge.change(offline, { message }, (doc: any) => doc.item = 0));
      assert.deepEqual(valuesOf(await a.read(id)), [lost], message);
    }
  });

  await t.step("the newest 100 conflicts are listed, and older ones when those are resolved", async () => {
    const id = await create({ old: 0 });
    await editApart(id, (file) => file.old = 1, (file) => file.old = 2);
    const setMany = (n: number) => (file: any) => {
      for (let i = 0; i < 100; i++) file[`z${i}`] = n;
    };
    await editApart(id, setMany(1), setMany(2));
    const { $conflicts } = await a.read(id);
    assert.deepEqual(
      [$conflicts.length, $conflicts[0].path, (await a.documents.summary(id)).conflicts],
      [101, "/z0", 101],
    );
    await a.update(id, (file) => file.$conflicts = []);
    assert.deepEqual((await a.read(id)).$conflicts.map(({ path }: any) => path), ["/old"]);
  });

  await t.step("formatting that an application adds to a moved item is a conflict", async () => {
    const id = await create({ items: [{ text: "one" }], done: [] });
    const doc = await a.sync(id);
    await a.update(id, (file) => file.done.push(file.items.pop()));
    const bold = (proxy: any) =>
      Automerge.mark(proxy, ["items", 0, "text"], { start: 0, end: 3 }, "bold", true);
    await a.sync(id, Automerge.change(doc, bold));
    assert.deepEqual(valuesOf(await a.read(id)), [{ text: "one" }]);
  });

  await t.step("an application's edit after a removal is a conflict", async () => {
    const id = await create({ n: 1 });
    await a.documents.use(
      id,
      "save",
      (one) => one.change((doc) => commit(doc, { timeMs: 0, isRemoval: true })),
    );
    await a.sync(id, Automerge.change(await a.sync(id), (doc: any) => doc.n = 2));
    assert.match((await a.read(id)).$conflicts[0].reason, /removed this, but it stays/);
  });
});

Deno.test("clients get a change at once, and are told that it is stored only afterwards", async () => {
  await using node = await MemoryNode.start();
  const id = newId();
  await node.save(id, { n: 0 });
  await node.documents.use(id, "receive", async (document) => {
    const peers = [0, 1].map(() => ({
      doc: Automerge.init<any>(),
      state: Automerge.initSyncState(),
      reconnect() {},
    }));
    async function send(peer: typeof peers[number]): Promise<void> {
      const [state, message] = Automerge.generateSyncMessage(peer.doc, peer.state);
      peer.state = state;
      if (!message) return;
      const { heads, changes } = Automerge.decodeSyncMessage(message);
      await document.receive(peer, { message, heads, changeBytes: changes.length }, false);
    }
    async function exchange(): Promise<void> {
      for (const peer of [...peers, ...peers, ...peers]) {
        await send(peer);
        const answer = await document.messageFor(peer, false);
        if (answer) [peer.doc, peer.state] = Automerge.receiveSyncMessage(peer.doc, peer.state, answer);
      }
    }
    const told = () => peers.map(({ state }) => state.theirHeads);
    await exchange();
    const before = told();
    // The store takes the changes only at the flush below.
    const flush = document.flush;
    document.flush = () => Promise.resolve();
    for (const [i, peer] of peers.entries()) {
      peer.doc = Automerge.change(peer.doc, (doc) => doc[`of${i}`] = true);
    }
    await exchange();
    assert.deepEqual([peers[0].doc.of1, peers[1].doc.of0, told()], [true, true, before]);
    await flush.call(document);
    await exchange();
    assert.deepEqual(told(), peers.map(({ doc }) => Automerge.getHeads(doc)));
  });
});
