// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import { RefusedTexts } from "../../../lib/saves/mod.ts";
import { settingsOf } from "../settings.ts";
import { MemoryNode } from "../testing/memory_node.ts";
import { Drafts } from "./drafts.ts";
import { Editor } from "./editor.ts";
import { Status } from "./status.ts";

Deno.test("a save that may not do what its writer meant is refused or reported", async (t) => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const node = stack.use(await MemoryNode.start());
  const refused = new RefusedTexts(`${folder}/refused`, { shownAt: "refused", bytesMax: 100_000 });
  const status = new Status(node.documents, () => {}, refused, new Drafts(`${folder}/scratch`));
  const editor = new Editor(node.documents, settingsOf({ store: "/store" }), status);
  const write = (name: string, file: object) =>
    editor.write(name, new TextEncoder().encode(JSON.stringify(file)), "ada");
  const move = (name: string, file: object) =>
    write("tmp", file).then(() => editor.rename("tmp", name, "ada"));
  const read = async (name: string): Promise<any> =>
    JSON.parse(await editor.textOf((await editor.idOf(name))!, name));
  const noticeOf = (name: string) => refused.reports().find(({ file }) => file === name);

  await t.step("an unchanged backup overwrites nothing, and one notice tells how to restore it", async () => {
    await write("a.json", { a: "good" });
    const backup = await read("a.json");
    await write("a.json", backup);
    const edited = { ...await read("a.json"), a: "oops" };
    for (let n = 0; n < 2; n++) await write("a.json", edited);
    assert.equal(noticeOf("a.json"), undefined);
    for (let n = 0; n < 2; n++) await write("a.json", backup);
    assert.equal((await read("a.json")).a, "oops");
    assert.doesNotMatch(noticeOf("a.json")!.text, /earlier beside it/);
    const [, time] = /restore a\.json ([\w:.-]+)/.exec(noticeOf("a.json")!.text)!;
    await node.restore((await editor.idOf("a.json"))!, time);
    assert.equal((await read("a.json")).a, "good");
  });

  await t.step("a script that had nothing to do gets no notice for the edits of others", async () => {
    await write("idle.json", { a: 1 });
    const id = (await editor.idOf("idle.json"))!;
    const unchanged = await read("idle.json");
    await node.sync(id, Automerge.change(await node.sync(id), (doc: any) => doc.a = 2));
    const bobs = JSON.stringify({ ...await read("idle.json"), b: 1 });
    await editor.write("idle.json", new TextEncoder().encode(bobs), "bob");
    await move("idle.json", unchanged);
    assert.equal(noticeOf("idle.json"), undefined);
    await write("idle.json", { $base: "now", a: 3 });
    await move("idle.json", unchanged);
    assert.match(noticeOf("idle.json")!.text, /also those of other writers/);
  });

  await t.step("a user who removes a file and saves it again gets no conflict", async () => {
    await write("again.json", { a: 1 });
    const file = await read("again.json");
    await editor.remove("again.json", "ada");
    await write("again.json", { ...file, a: 2 });
    const { a, $conflicts } = await read("again.json");
    assert.deepEqual([a, $conflicts], [2, []]);
  });

  await t.step("a script that undoes another's save from the same read leaves that text", async () => {
    await write("b.json", { list: [], n: 0 });
    const own = await read("b.json");
    for (const list of [["mlik"], ["milk"]]) await write("b.json", { ...own, list });
    for (const list of [["milk", "tea"], ["milk", "jam"], []]) await move("b.json", { ...own, list });
    for (const n of [1, 2]) await move("b.json", { ...own, n });
    assert.equal(noticeOf("b.json"), undefined);
    const shared = await read("b.json");
    for (const name of ["ann", "bob"]) await move("b.json", { ...shared, list: [name] });
    const kept = await Deno.readTextFile(
      noticeOf("b.json")!.path.replace("refused", `${folder}/refused/ada`),
    );
    assert.deepEqual([JSON.parse(kept).list, (await read("b.json")).list], [["ann"], ["bob"]]);
    await write("b.json", JSON.parse(kept));
    assert.deepEqual((await read("b.json")).list.sort(), ["ann", "bob"]);
  });

  await t.step("the old name of a renamed document takes a copy, but no late save", async () => {
    await write("c.json", { x: 1 });
    const early = { ...await read("c.json"), x: 2 };
    await editor.rename("c.json", "d.json", "ada");
    await assert.rejects(write("c.json", early), /renamed to d\.json/);
    assert.equal(await editor.idOf("c.json"), undefined);
    await write("d.json", early);
    await write("e.json", early);
    await write("c.json", await read("d.json"));
    for (const name of ["c.json", "d.json", "e.json"]) assert.equal((await read(name)).x, 2);
  });

  await t.step("a user's own $base or $conflicts is not dropped", async () => {
    for (const own of [{ $base: "mine" }, { $conflicts: "mine" }, { $conflicts: [1] }]) {
      await assert.rejects(write("f.json", own), /belongs to the server/);
    }
    await write("f.json", { $base: "now", $conflicts: [], x: 1 });
    await assert.rejects(write("f.json", { ...await read("f.json"), $conflicts: "mine" }), /belongs to/);
  });
});
