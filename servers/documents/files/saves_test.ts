// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import { newId } from "../merge/mod.ts";
import { MemoryNode } from "../testing/memory_node.ts";
import { parseSave } from "./saves.ts";

const { Counter, ImmutableString } = Automerge;
const LONG = Array.from({ length: 100 }, (_, i) => `word${i}`).join(" ");

Deno.test("saves keep types and formatting", async (t) => {
  await using node = await MemoryNode.start();
  async function create(write: (doc: any) => unknown): Promise<string> {
    const id = newId();
    await node.sync(id, Automerge.change(Automerge.init(), write));
    return id;
  }
  const richText = (doc: any) => {
    doc.text = "Title 😀Some bold and a link.";
    Automerge.mark(doc, ["text"], { start: 13, end: 17, expand: "after" }, "bold", true);
    Automerge.mark(doc, ["text"], { start: 24, end: 28, expand: "none" }, "link", "https://example.org");
    Automerge.splitBlock(doc, ["text"], 8, { type: new ImmutableString("paragraph") });
    Automerge.splitBlock(doc, ["text"], 0, { type: new ImmutableString("heading") });
  };
  const markup = (doc: any, key = "text") =>
    Automerge.spans(doc, [key]).map((span: any) =>
      span.type === "block"
        ? `<${span.value.type}>`
        : Object.keys(span.marks ?? {}).reduce((text, name) => `${name}(${text})`, span.value)
    ).join("");
  const RICH = "<heading>Title 😀<paragraph>Some bold(bold) and a link(link).";

  await t.step("a renamed, wrapped, swapped or copied value keeps its type", async () => {
    const id = await create((doc) => {
      Object.assign(doc, { votes: new Counter(3), due: new Date(5), raw: Uint8Array.of(1), plain: "plain" });
      richText(doc);
    });
    await node.update(id, (file) => {
      Object.assign(file, { likes: file.votes, outer: { raw: file.raw }, again: file.due, other: 5 });
      [file.text, file.plain] = [file.plain, file.text];
      delete file.votes;
      delete file.raw;
    });
    const doc = await node.sync(id);
    assert.ok(Automerge.isCounter(doc.likes));
    assert.deepEqual([doc.outer.raw, doc.again, doc.other], [Uint8Array.of(1), new Date(5), 5]);
    assert.deepEqual([markup(doc, "plain"), markup(doc)], [RICH, "plain"]);
    const typed = Automerge.change(doc, (proxy: any) => {
      for (const at of [30, 19]) Automerge.splice(proxy, ["plain"], at, 0, "s");
    });
    assert.match(markup(typed, "plain"), /bold\(bolds\) and a link\(link\)s/);
  });

  await t.step("rich text is edited in place", async () => {
    for (
      const [from, to, wanted] of [
        ["Some", "Same", RICH.replace("Some", "Same")],
        [/bold|link/g, "fat", RICH.replace("(bold)", "(fat)").replace("(link)", "(fat)")],
        ["\ufffcTitle 😀", "", RICH.replace("<heading>Title 😀", "")],
        [" and a link", "", RICH.replace(" and a link(link)", "")],
      ] as const
    ) {
      const id = await create(richText);
      await node.update(id, (file) => file.text = file.text.replace(from, to));
      assert.equal(markup(await node.sync(id)), wanted);
    }
  });

  await t.step("a save that may lose a type is refused, and changes nothing", async () => {
    const id = await create((doc) => {
      Object.assign(doc, { votes: new Counter(3), mixed: [new Counter(1), 1, 0], other: "Note: " });
      Object.assign(doc, { due: new Date(5), raw: Uint8Array.of(1) });
      doc.card = { name: "tea", n: new Counter(1), due: new Date(6) };
      richText(doc);
    });
    const before = await node.documents.view(id);
    const cases: [(file: any) => unknown, RegExp][] = [
      [(f) => [f.likes = f.votes + 1, delete f.votes], /removes \/votes, which is a counter/],
      [(f) => f.mixed.shift(), /\/mixed\/\d and \/mixed\/\d differ/],
      [(f) => f.text = `${f.text.replace("bold ", "")} bold`, /moves the passage "bold"/],
      [(f) => f.text += "\ufffcMore", /adds or moves a block/],
      [(f) => f.part = f.text.slice(0, 4), /\/part has a block/],
      [(f) => f.text = f.text.split("\ufffc"), /cuts the rich text \/text/],
      [(f) => f.text = f.text.replaceAll("\ufffc", " ").split(" "), /cuts the rich text \/text/],
      [(f) => f.votes = "2", /\/votes is a counter.*whole number.*delete it/],
      [(f) => f.votes = 1.5, /is a counter/],
      [(f) => f.due = "2027-02-01T10:00:00", /\/due is a date.*time zone/],
      [(f) => f.due = "2027-13-01T10:00:00.000Z", /is a date/],
      [(f) => f.due = "2027-02-30T10:00:00.000Z", /is a date/],
      [(f) => f.due = 1800000000, /is a date/],
      [(f) => f.raw = "AQIDB", /\/raw is bytes.*base64/],
      [(f) => [f.done = [{ ...f.card, due: "2027-02-30" }], delete f.card], /\/card\/due is a date/],
      [(f) => [f.row = [f.card.name, f.card.n], delete f.card], /\/card\/n, which is a counter/],
      [(f) => [f.pin = { label: f.card.name, likes: 1 }, delete f.card], /\/card\/n, which is a counter/],
    ];
    for (const [edit, reason] of cases) {
      await assert.rejects(node.update(id, (file) => [file.first = true, edit(file)]), reason);
    }
    assert.deepEqual(await node.documents.view(id), before);
  });

  await t.step("a value that an earlier save removed comes back with its types", async () => {
    const edits: ((file: any) => unknown)[] = [
      (f) => [delete f.cards, delete f.text, delete f.votes],
      (f) => f.cards.pop(),
      (f) => f.cards = [],
      (f) => [f.cards[0].due = "soon", f.votes = "closed", f.text = "gone"],
      (f) => [f.cards[0].due = null, f.votes = null],
      (f) => f.text = f.text.replace(" bold", ""),
      (f) => f.text = f.text.replace("\ufffcTitle 😀", ""),
    ];
    const id = await create((doc) => {
      doc.cards = Array.from({ length: 25 }, (_, i) => ({ n: new Counter(i), due: new Date(i) }));
      doc.votes = new Counter(3);
      richText(doc);
    });
    const first = await node.sync(id);
    for (const [i, edit] of edits.entries()) {
      const undone = await node.read(id);
      const edited = structuredClone(undone);
      edit(edited);
      await node.save(id, edited);
      // An editor keeps its `$base`, and the web UI gets a new one.
      await node.save(id, i % 2 ? undone : { ...undone, $base: (await node.read(id)).$base });
      const doc = await node.sync(id);
      assert.deepEqual([doc.cards, doc.votes, markup(doc)], [first.cards, first.votes, RICH], `${edit}`);
    }
    const { cards } = await node.read(id);
    await node.update(id, (file) => [delete file.cards, delete file.votes]);
    await node.unload();
    await node.update(id, (file) => Object.assign(file, { archive: [{ ...cards[3], at: 1 }], page: 3 }));
    const doc = await node.sync(id);
    assert.deepEqual([doc.archive, doc.page], [[{ ...first.cards[3], at: 1 }], 3]);
  });

  await t.step("the items of a removed list come back with their types in another order", async () => {
    for (const make of [(n: number) => new Counter(n), (n: number) => new ImmutableString(`${n}`)]) {
      const id = await create((doc) => {
        doc.tasks = [{ id: 1, title: "tea", steps: [] }];
        doc.tasks[0].steps.push(...[1, 2, 3].map(make));
      });
      const [task] = (await node.read(id)).tasks;
      await node.update(id, (file) => file.tasks = []);
      await node.update(id, (file) => file.tasks = [{ ...task, steps: task.steps.toReversed() }]);
      assert.deepEqual((await node.sync(id)).tasks[0].steps, [3, 2, 1].map(make));
    }
  });

  await t.step("other spellings keep a type, and unrelated values are no obstacle", async () => {
    const id = await create((doc) => {
      Object.assign(doc, { a: new Date(1), b: new Date(2), c: new Date(3), empty: "", far: Infinity });
      Object.assign(doc, { raw: Uint8Array.of(1), cards: [{ title: "tea", votes: new Counter(1) }] });
    });
    await node.update(id, (file) => {
      Object.assign(file, { a: "2027-02-01 10:00:00+00:00", b: "never", empty: file.c, raw: "AQIDBA" });
      Object.assign(file, { cards: [], page: 1, further: file.far, far: undefined });
    });
    const { a, b, empty, raw, page, further } = await node.sync(id);
    assert.deepEqual(
      [a, b, empty, raw, page, further],
      [new Date("2027-02-01T10:00Z"), "never", new Date(3), Uint8Array.of(1, 2, 3, 4), 1, Infinity],
    );
  });

  await t.step("a restore, a new document and a copy from a conflict have the types", async () => {
    const id = await create((doc) => [doc.task = { votes: new Counter(3), title: "tea" }, richText(doc)]);
    const check = (doc: any) =>
      assert.deepEqual([Automerge.isCounter(doc.task.votes), markup(doc)], [true, RICH]);
    const copy = newId();
    const first = await node.read(id);
    await node.save(copy, first);
    check(await node.sync(copy));

    await node.update(id, (file) => [delete file.task, delete file.text]);
    await node.update(id, (file) => Object.assign(file, { task: { votes: 3, a: 1, b: 2, c: 3 }, text: "" }));
    await node.update(id, (file) => file.task = { votes: "many" });
    await node.restore(id, (await node.versions(id))[0]);
    check(await node.sync(id));

    const stale = await node.read(id);
    await node.update(id, (file) => delete file.task);
    await node.save(id, { ...stale, task: { ...stale.task, title: "jam" } });
    await node.update(id, (file) => file.task = file.$conflicts.pop().value);
    check(await node.sync(id));
  });

  await t.step(
    "a small edit of a long text is a small change, and a short text is replaced whole",
    async () => {
      const id = await create((doc) => Object.assign(doc, { long: LONG, short: "green" }));
      const operations = async () => Automerge.stats(await node.sync(id)).numOps;
      const before = await operations();
      await node.update(id, (file) => file.long = `A ${file.long.replace("word50", "ward50")}!`);
      assert.equal(await operations() - before, 4);
      await node.update(id, (file) => file.short = "greed");
      assert.equal(await operations() - before, 4 + 6);
    },
  );

  await t.step("an application's large picture does not block a save", async () => {
    const id = await create((doc) => doc.picture = new Uint8Array(300_000));
    const file = await node.read(id);
    const parse = (json: object, named?: string) =>
      parseSave(node.documents, new TextEncoder().encode(JSON.stringify(json)), named);
    await node.save(id, await parse({ ...file, title: "Holiday" }, id));
    assert.equal((await node.sync(id)).picture.length, 300_000);
    await parse(file);
    await assert.rejects(parse({ ...file, text: "x".repeat(300_000) }, id), /more than the document's/);
    await assert.rejects(parse({ picture: file.picture }), { code: "EFBIG" });
  });
});
