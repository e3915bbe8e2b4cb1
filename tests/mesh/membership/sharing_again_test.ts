/** A share undoes neither a stored denial nor the limits of an ended share. */
import assert from "node:assert/strict";
import { treeOf } from "../../agreed/local_node.ts";
import { IS_SHORT } from "../../support/form.ts";
import { lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";

const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';

Deno.test("sharing in a mesh of two nodes", async (t) => {
  await using alpha = await TestNode.start({ yaml, data: "volume" });
  await using beta = await TestNode.start({ yaml });
  await using tree = await treeOf(alpha.home);
  const run = (...words: string[]) => ok(...words, "--home", alpha.home);
  await run("mesh", "init", "lab", "--name", "alpha");
  await ok("join", (await run("invite")).trim(), "--name", "beta", "--home", beta.home);

  await t.step("a share that would get round a denial is refused", async () => {
    await run("volume", "create", "z");
    await tree.writeFile("/policies/z.yaml", "rules: [{deny: all, who: [node:beta], path: /vol/z/hr}]");
    const { code, err } = await lux9("share", "z", "--home", alpha.home);
    assert.equal(code, 1);
    assert.match(err, /z.yaml:1:\d+: beta can get round it.*--with/);
    assert.deepEqual(JSON.parse(await tree.readText("/mesh/status.json")).volumes, []);
    await run("share", "z", "--with", "alpha");
    assert.equal((await lux9("share", "z", "--with", "all", "--home", alpha.home)).code, 1);
    await tree.remove("/policies/z.yaml");
    await run("share", "z", "--with", "all");
  });

  if (IS_SHORT) return;

  await t.step("a share keeps the terms of the ended one, until they are lifted", async () => {
    await run("volume", "create", "pay");
    await run("share", "pay", "--with", "beta", "--read-only");
    await run("unshare", "pay");
    assert.match(await run("share", "pay"), /with beta \(read-only\)\./);
    await run("unshare", "pay");
    assert.match(await run("share", "pay", "--with", "all"), /with all nodes of the mesh \(read-only\)\./);
    await run("unshare", "pay");
    assert.match(await run("share", "pay", "--no-read-only"), /with all nodes of the mesh\./);
  });

  await t.step("a reader's promotion says that its two-way folders send again", async () => {
    await ok("subscribe", "pay", "--home", beta.home);
    await run("mesh", "role", "beta", "reader");
    const { err } = await lux9("mesh", "role", "beta", "member", "--home", alpha.home);
    assert.match(err, /two-way folders.*send/);
  });
});
