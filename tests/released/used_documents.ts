/** The documents in the used home of f96febb5. */
import assert from "node:assert/strict";
import * as Automerge from "@automerge/automerge";
import type { Tree } from "../../9p/mod.ts";
import { Client } from "../documents/client.ts";
import { eventually } from "../support/slowness.ts";

/** An application has kept this id. */
const CARD = "43yEFgpPGyKwpwDqPStSiXyjE7hg";
const DUE = "2030-05-06T07:08:09.010Z";

export async function checkUsedDocuments(t: Deno.TestContext, tree: Tree): Promise<void> {
  const read = async (path: string) => JSON.parse(await tree.readText(`/docs/${path}`));
  const save = (name: string, json: object) => tree.writeFile(`/docs/edit/${name}`, JSON.stringify(json));
  const list = async (path: string) => (await Array.fromAsync(tree.list(path), ({ name }) => name)).sort();

  await t.step("a document keeps an application's types, also through new edits", async () => {
    assert.deepEqual(await read("card.json"), {
      body: "Pack warm socks",
      code: "OSL",
      due: DUE,
      icon: "AAH+/w==",
      title: "Trip",
      visits: 7,
    });
    const client = new Client(CARD);
    client.connectByTree(tree);
    await eventually(() => client.doc.visits !== undefined || client.isUnavailable);
    checkTypes(client, 7);

    await save("card.json", { ...await read("edit/card.json"), visits: 8 });
    client.change((card) => card.visits.increment(10));
    await eventually(async () => (await read("card.json")).visits === 18 && client.doc.visits.value === 18);
    checkTypes(client, 18);
  });

  await t.step("a document's open conflicts are still listed, and can be resolved", async () => {
    const { $base, $conflicts, ...todo } = await read("edit/todo.json");
    assert.deepEqual(todo, { colour: "green", owner: "bob" });
    assert.deepEqual(
      $conflicts.map(({ path, value }: Record<string, unknown>) => [path, value]).sort(),
      [["/items", ["milk", "tea"]], ["/owner", "ada"]],
    );
    const resolved = { colour: "green", items: ["milk", "tea"], owner: "ada" };
    await save("todo.json", { $base, $conflicts: [], ...resolved });
    assert.deepEqual(await read("todo.json"), resolved);
    assert.deepEqual((await read("edit/todo.json")).$conflicts, []);
  });

  await t.step("a compacted document has its history, and a removed one can be restored", async () => {
    const names = (await list("/docs")).filter((name) => name.endsWith(".json"));
    assert.deepEqual(names, ["card.json", "count.json", "todo.json"]);
    assert.deepEqual(await read("count.json"), { n: 70 });
    const times = await list("/docs/history/count.json");
    assert.equal(times.length, 71);
    assert.deepEqual(await read(`history/count.json/${times[30]}`), { n: 30 });

    const [time] = await list("/docs/history/removed.json");
    await tree.writeFile("/docs/ctl", `restore removed.json ${time}\n`);
    assert.deepEqual(await read("removed.json"), { was: "here" });
  });
}

/** The card in the home of 0d411c899 has the same types. */
export function checkTypes({ doc }: Client, visits: number): void {
  assert.ok(Automerge.isCounter(doc.visits) && Automerge.isImmutableString(doc.code));
  assert.equal(doc.visits.value, visits);
  assert.deepEqual(doc.due, new Date(DUE));
  assert.deepEqual(doc.icon, new Uint8Array([0, 1, 254, 255]));
  assert.equal(doc.body, "Pack warm socks");
  assert.deepEqual(Automerge.marks(doc, ["body"]), [
    { name: "bold", value: true, start: 5, end: 9 },
    { name: "link", value: "https://example.org/socks", start: 10, end: 15 },
  ]);
}
