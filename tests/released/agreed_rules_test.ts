/** The later rules of /agreed in a mesh that a node of the first release with a mesh joins. */
import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { LAUNCHER } from "../scenarios/lux9_command.ts";
import { MESH_RELEASE, releaseMissing, unpackRelease } from "./program.ts";

const missing = await releaseMissing(MESH_RELEASE) ?? await networkMissing();

interopTest(`the rules of /agreed with a voter of ${MESH_RELEASE}`, missing, async (test) => {
  await using lab = await Lab.start(["today"]);
  await lab.network.add("old");
  const today = lab.node("today");
  const old = await lab.add("old", { launcher: await unpackRelease(MESH_RELEASE, lab.network.folder) });

  await test.step("it joins after the later rules were used, and votes", async () => {
    await today.run("mesh", "init", "lab", "--name", "today");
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
    for (const node of lab.nodes) await node.run("lock", "--wait", "60s", "door", "--", "true");
  });

  await test.step("they start again after its upgrade", async () => {
    await old.stop();
    old.launcher = LAUNCHER;
    await old.start();
    await lab.allMeet();
    await today.run("once", "--forget", "kept");
    assert.equal(await old.run("once", "kept", "--", "echo", "ran"), "ran\n");
  });
});
