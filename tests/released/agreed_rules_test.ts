/** The later rules of /agreed in a mesh that a node of the first release with a mesh joins. */
import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { MESH_RELEASE, releaseMissing, unpackRelease } from "./program.ts";
import { LAUNCHER } from "../../os/mod.ts";

const missing = await releaseMissing(MESH_RELEASE) ?? await networkMissing();

interopTest(`the rules of /agreed with a voter of ${MESH_RELEASE}`, missing, async (test) => {
  await using lab = await Lab.start(["today"]);
  await lab.network.add("old");
  const today = lab.node("today");
  const old = await lab.add("old", { launcher: await unpackRelease(MESH_RELEASE, lab.network.folder) });

  const policy = `${lab.network.folder}/borrow.yaml`;
  const stored = "/agreed/policies/borrow.yaml";
  await Deno.writeTextFile(policy, "rules: [{ deny: borrow, who: everyone, path: /data }]");

  await test.step("it cannot join while a policy has the action borrow", async () => {
    await today.run("mesh", "init", "lab", "--name", "today");
    await today.run("put", policy, stored);
    await today.run("cat", "--final", stored);
    const { err } = await old.try("join", (await today.run("invite")).trim(), "--name", "old");
    assert.match(err, /borrow\.yaml has the action borrow.*upgrade it/);
    await today.run("rm", stored);
  });

  await test.step("it joins after the later rules were used, and votes", async () => {
    for (const job of ["kept", "forgotten"]) await today.run("once", job, "--", "true");
    await today.run("once", "--forget", "forgotten");
    await old.run("join", (await today.run("invite")).trim(), "--name", "old");
    await lab.allMeet();
    await today.run("mesh", "voters", "add", "old");
    assert.equal(await old.run("once", "kept", "--", "echo", "ran"), "");
    assert.equal(await old.run("once", "forgotten", "--", "echo", "ran"), "ran\n");
  });

  await test.step("what needs them is refused with its name, and locks go on", async () => {
    assert.match((await today.try("once", "--forget", "kept")).err, /upgrade and start old,.*EOPNOTSUPP/);
    await today.run("put", policy, "/agreed/draft");
    assert.match((await today.try("put", policy, stored)).err, /borrow needs .* upgrade and start old,/);
    assert.notEqual((await today.try("mv", "/agreed/draft", stored)).code, 0);
    await Deno.writeTextFile(`${policy}.all`, "rules: [{ deny: all, who: everyone, path: /data/secret }]");
    await today.run("put", `${policy}.all`, "/agreed/policies/all.yaml");
    await old.run("cat", "--final", "/agreed/policies/all.yaml");
    for (const node of lab.nodes) await node.run("lock", "--wait", "60s", "door", "--", "true");
  });

  await test.step("they start again after its upgrade", async () => {
    await old.stop();
    old.launcher = LAUNCHER;
    await old.start();
    await lab.allMeet();
    await today.run("once", "--forget", "kept");
    assert.equal(await old.run("once", "kept", "--", "echo", "ran"), "ran\n");
    await today.run("mv", "/agreed/draft", stored);
    await today.run("cat", "--final", stored);
    assert.match(await old.run("cat", "--final", stored), /deny: borrow/);
  });

  await test.step("a node of this version joins all the same", async () => {
    await lab.network.add("new");
    await (await lab.add("new")).run("join", (await today.run("invite")).trim(), "--name", "new");
  });
});
