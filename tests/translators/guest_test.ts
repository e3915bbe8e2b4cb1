import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { computingNode, whyNot } from "./computing_node.ts";
import { text } from "../support/read_tree.ts";

interopTest("a guest who may read only some inputs", whyNot(), async (t) => {
  await using computing = await computingNode([], {
    data: "volume",
    prepare: (home) => Deno.writeTextFile(`${home}/lux9.yaml`, `listen: ["unix!${home}/guest,users=none"]\n`),
  });
  const { tree, node } = computing;
  await using guest = await Tree.dial(`unix!${node.home}/guest`);
  await tree.mkdir("/data/in");
  for (const name of ["open", "secret"]) {
    await tree.mkdir(`/data/in/${name}`);
    await tree.writeFile(`/data/in/${name}/a`, `"${name}"\n`);
  }
  await tree.writeFile("/policies/a.yaml", "rules: [{deny: walk, who: none, path: /data/in/secret}]\n");
  await tree.writeFile("/data/firsts.fn", "each: in/**\npipe: head\n");

  await t.step("sees only their own failures in a module's log", async () => {
    await assert.rejects(text(tree, "/x/jq:.+1/data/in/secret/a"), { code: "EIO" });
    await assert.rejects(text(guest, "/x/jq:.+1/data/in/open/a"), { code: "EIO" });
    const quoted = async (
      reader: Tree,
    ) => [...new Set((await text(reader, "/translators/built-in/jq/log")).match(/secret|open/g))];
    assert.deepEqual([await quoted(tree), await quoted(guest)], [["secret", "open"], ["open"]]);
  });

  for (const glob of ["firsts/**", "firsts/*/a", "in/*/a", "in/**"]) {
    await t.step(`gets no partial result from ${glob}`, async () => {
      await tree.writeFile("/data/all.fn", `from: ${glob}\npipe: sort\n`);
      assert.equal(await text(tree, "/data/all"), '"open"\n"secret"\n');
      await assert.rejects(text(guest, "/data/all"), { code: "EACCES" });
      assert.equal(await text(guest, "/data/firsts/open/a"), '"open"\n');
    });
  }
});
