import assert from "node:assert/strict";
import { authorOf, Renaming, unpackPuts } from "../entries/mod.ts";
import { Copy } from "./testing/fixture.ts";

Deno.test("Renaming: without earlier records, a node that was created and renamed at once still counts as new", () => {
  const copy = Copy.first();
  const old = copy.write("old", "1");
  copy.batching = true;
  const node = copy.mkdir("part");
  copy.writer.rename({ node, ...copy.place("part") }, copy.place("new"), copy.now());
  copy.write("old", "3");
  copy.batching = false;
  copy.commit();

  const renaming = new Renaming();
  renaming.branch(copy.author, authorOf(new Uint8Array(8).fill(9)));
  renaming.learn(
    copy.author,
    new Map(Array.from(copy.log.at(-1)!.changes, ([doc, puts]) => [doc, unpackPuts(puts)])),
  );
  assert.notEqual(renaming.node(node), node);
  assert.equal(renaming.node(old), old);
});
