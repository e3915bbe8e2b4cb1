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
      richText(doc);
    });
    const before = await node.documents.view(id);
    const cases: [(file: any) => unknown, RegExp][] = [
      [(f) => [f.likes = f.votes + 1, delete f.votes], /removes \/votes, which is a counter/],
      [(f) => f.mixed.shift(), /\/mixed\/\d and \/mixed\/\d differ/],
      [(f) => f.text = `${f.text.replace("bold ", "")} bold`, /moves the passage "bold"/],
      [(f) => f.text += "\ufffcMore", /adds or moves a block/],
      [(f) => f.part = f.text.slice(0, 4), /\/part has a block/],
    ];
    for (const [edit, reason] of cases) {
      await assert.rejects(node.update(id, (file) => [file.first = true, edit(file)]), reason);
    }
    assert.deepEqual(await node.documents.view(id), before);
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
    await node.update(id, (file) => Object.assign(file, { task: first.task, text: first.text }));
    assert.equal((await node.sync(id)).task.votes, 3);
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
