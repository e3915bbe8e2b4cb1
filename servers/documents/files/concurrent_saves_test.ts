// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import { newId } from "../merge/mod.ts";
import { MemoryNode } from "../testing/memory_node.ts";

type Edit = (file: any) => unknown;

const { Counter } = Automerge;
const row = (sku: string, qty: unknown) => ({ sku, qty, unit: "pc", loc: "A" });
const stock = (doc: any) =>
  doc.items = ["nut", "bolt", "axle"].map((sku, i) => row(sku, new Counter(10 + i)));
const sort = (file: any) => file.items.sort((a: any, b: any) => a.sku < b.sku ? -1 : 1);
const bump = (file: any) => file.items.forEach((one: any) => one.qty++);

Deno.test("concurrent saves give what their writers meant, or a conflict", async (t) => {
  await using node = await MemoryNode.start();
  /** Each writer reads before any of them saves. */
  async function merged(write: Edit, ...edits: Edit[]): Promise<{ id: string; file: any; listed: any[] }> {
    const id = newId();
    await node.sync(id, Automerge.change(Automerge.init(), write));
    for (const [i, file] of (await Promise.all(edits.map(() => node.read(id)))).entries()) {
      edits[i](file);
      await node.save(id, file);
    }
    const file = await node.read(id);
    return { id, file, listed: file.$conflicts.map(({ value }: any) => value) };
  }
  const hasCounters = async (id: string) =>
    (await node.sync(id)).items.every(({ qty }: any) => Automerge.isCounter(qty));

  await t.step("an edit of a row without an id never reaches another row", async () => {
    const edits: Edit[] = [
      (f) => [bump(f), sort(f)],
      (f) => f.items[0] = row("gear", 40),
      (f) => f.items[0].sku = "gear",
      (f) => [bump(f), f.items.shift(), f.items.push(row("gear", 10))],
    ];
    for (const edit of edits) {
      const { id, file, listed } = await merged(stock, (f) => f.items[0].recalled = true, edit);
      const recalled = [...file.items, ...listed].filter((one) => one.recalled);
      assert.deepEqual(recalled.map(({ sku }) => sku), ["nut"], `${edit}`);
      assert.ok(await hasCounters(id), `${edit}`);
    }
    const cell = (line: string) => ({ type: "code", count: null, meta: {}, outputs: [], source: [line] });
    for (
      const [items, next] of [
        [[cell("plot()"), cell("load()")], [cell("save()"), cell("load()")]],
        [[row("nut", 1)], [row("gear", 2)]],
        [[{ no: 1, n: 10 }, { no: 2, n: 11 }], [{ no: 2, n: 10 }, { no: 1, n: 11 }]],
      ]
    ) {
      const { file, listed } = await merged(
        (d) => d.items = items,
        (f) => f.items[0].x = 1,
        (f) => f.items = next,
      );
      assert.deepEqual([file.items, listed], [next, [{ ...items[0], x: 1 }]]);
    }
  });

  await t.step("a row that is still recognisable gets both edits", async () => {
    const text = "one two three four five six seven eight nine";
    const cases: [object[], Edit][] = [
      [[row("nut", 10), row("bolt", 11)], bump],
      [[{ no: 1, qty: 11 }, { no: 2, qty: 10 }], bump],
      [[row("nut", 1), row("bolt", 2), { ...row("nut", 3), loc: "B" }], bump],
      [[{ name: "a", note: "b" }, { name: "c", note: "d" }], (f) => f.items[0].note = "e"],
      [[{ kind: "note", text }, { kind: "note", text: "tea" }], (f) => f.items[0].text += " ten"],
    ];
    for (const [items, edit] of cases) {
      const { file, listed } = await merged((d) => d.items = items, (f) => f.items[0].x = 1, edit);
      const wanted = structuredClone({ items: items.with(0, { ...items[0], x: 1 }) });
      edit(wanted);
      assert.deepEqual([file.items, listed], [wanted.items, []]);
    }
    const { file, listed } = await merged(stock, (f) => f.items[0].sku = "a", (f) => f.items[0].sku = "b");
    assert.deepEqual([file.items.length, listed.length], [3, 1]);
  });

  await t.step("a counter adds up, and larger steps of two saves are listed", async () => {
    for (const [a, b, sum, values] of [[11, 11, 12, []], [0, 0, -10, [0, 0]], [7, 8, 5, [7, 8]]] as const) {
      const { file, listed } = await merged((d) => d.n = new Counter(10), (f) => f.n = a, (f) => f.n = b);
      assert.deepEqual([file.n, listed.sort()], [sum, values]);
    }
  });

  await t.step("two equal steps of a counter in an unrecognisable row are listed", async () => {
    const write = (doc: any) => doc.items = [row("nut", new Counter(1)), row("nut", new Counter(5))];
    const count = (file: any) => file.items[0].qty++;
    const { file, listed } = await merged(write, count, count);
    assert.deepEqual([file.items, listed], [[row("nut", 2), row("nut", 5)], [row("nut", 2)]]);
  });

  await t.step("a word that two saves have mixed is listed until a writer resolves it", async () => {
    const write = (doc: any) => {
      doc.t = "Budget 100 EUR";
      Automerge.mark(doc, ["t"], { start: 0, end: 6, expand: "none" }, "bold", true);
    };
    const replace = (from: string, to: string) => (file: any) => file.t = file.t.replace(from, to);
    assert.deepEqual((await merged(write, replace("100", "150"), replace("EUR", "USD"))).listed, []);
    let stale: any;
    const { id, file, listed } = await merged(
      write,
      replace("100", "150"),
      replace("100", "200"),
      (f) => stale = f,
    );
    assert.deepEqual([file.t, listed.sort()], ["Budget 250 EUR", ["Budget 150 EUR", "Budget 200 EUR"]]);
    await node.update(id, replace("EUR", "USD"));
    await node.save(id, { ...stale, other: 1 });
    await node.unload();
    assert.deepEqual((await node.read(id)).$conflicts, file.$conflicts);
    await node.update(id, (f) => [f.t = listed[0], f.$conflicts = []]);
    const doc = await node.sync(id);
    assert.deepEqual([doc.t, Automerge.marks(doc, ["t"]).length], [listed[0], 1]);
    assert.deepEqual((await node.read(id)).$conflicts, []);
  });

  await t.step("a save that equals the document changes nothing, and its editor can go on", async () => {
    let second: any;
    const { id, file, listed } = await merged(stock, sort, (f) => sort(second = f));
    assert.deepEqual([file.items, listed], [second.items, []]);
    second.items.pop();
    await node.save(id, second);
    assert.deepEqual((await node.read(id)).items, second.items);
  });

  await t.step("two saves that append an equal item give two items", async () => {
    const append = (f: any) => f.log.push("tick");
    const { file } = await merged((d) => d.log = ["start"], append, append);
    assert.deepEqual(file.log, ["start", "tick", "tick"]);
  });

  await t.step("a date that was null for a while is a date again", async () => {
    const { id } = await merged((d) => [d.due = new Date(0), d.other = null], (f) => f.due = null);
    await node.update(id, (f) => [f.due = "2027-02-01", f.other = "2027-02-02"]);
    const { due, other } = await node.sync(id);
    assert.deepEqual([due, other], [new Date("2027-02-01"), "2027-02-02"]);
  });
});

Deno.test("nodes agree on the place of a conflict that two writers have overwritten at different indexes", async () => {
  await using one = await MemoryNode.start();
  await using other = await MemoryNode.start();
  const id = newId();
  const exchange = async () => [await one.takeFrom(other, id), await other.takeFrom(one, id)];
  await one.sync(id, Automerge.from({ tags: ["first"] }));
  await exchange();
  await one.update(id, (f) => f.tags[0] = "x");
  await other.update(id, (f) => f.tags[0] = "y");
  await exchange();

  await one.update(id, (f) => f.tags.unshift("new"));
  await one.update(id, (f) => f.tags[1] = "same");
  await other.update(id, (f) => f.tags[0] = "same");
  await exchange();
  const { $conflicts } = await one.read(id);
  assert.equal($conflicts.length, 1);
  assert.deepEqual((await other.read(id)).$conflicts, $conflicts);
});
