import assert from "node:assert/strict";
import { replaceWith } from "../../faces/client/conflicts/mod.ts";
import { ruledNode } from "../policies/ruled_node.ts";

Deno.test("a conflict file whose folder was removed never replaces the file of its name in /agreed", async () => {
  await using node = await ruledNode();
  const { owner } = node;
  await owner.mkdir("/agreed/d");
  for (const path of ["/agreed/x", "/agreed/d/x"]) {
    await owner.writeFile(path, "present");
    await owner.writeFile(`${path}.conflict-b-0123abcd`, "lost");
  }
  await assert.rejects(replaceWith(owner, "/agreed/x.conflict-b-0123abcd", "/agreed/x"), /lux9 mv/);
  await replaceWith(owner, "/agreed/d/x.conflict-b-0123abcd", "/agreed/d/x");
  assert.deepEqual([await node.text("/agreed/x"), await node.text("/agreed/d/x")], ["present", "lost"]);
});
