/** A node of the release before the previous one is refused, by peers and by commands, and loses nothing by that. */
import assert from "node:assert/strict";
import { LAUNCHER } from "../../os/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";
import { releaseMissing, sharedRelease, TOO_OLD_RELEASE } from "./program.ts";

const WAIT_MS = 45_000;

interopTest(
  "a node of 0.6.0 is refused by name, and keeps its membership and its unsent changes",
  await releaseMissing(TOO_OLD_RELEASE) ?? await networkMissing(),
  async (t) => {
    await using lab = await Lab.start([]);
    const { folder } = lab.network;
    const launcher = await sharedRelease(TOO_OLD_RELEASE);
    for (const name of ["desk", "attic"]) {
      await lab.network.add(name);
      await lab.add(name, { launcher });
    }
    const [desk, attic] = lab.nodes;
    const put = async (node, name) => {
      await Deno.writeTextFile(`${folder}/${name}`, name);
      await node.run("put", `${folder}/${name}`, `/data/${name}`);
    };
    const has = async (node, path) => (await node.try("cat", path)).code === 0;
    await desk.run("mesh", "init", "lab", "--name", "desk");
    await attic.run("join", (await desk.run("invite")).trim(), "--name", "attic");
    await put(desk, "before");
    await desk.run("share", "data");
    await lab.subscribe(attic);
    await desk.run("mesh", "allow", "attic", "/data");
    await attic.run("mesh", "allow", "desk", "/data");
    await until("attic reads desk's tree", () => has(attic, "/n/desk/data/before"), WAIT_MS);

    await t.step("the upgraded node names it, and neither gets the other's files", async () => {
      await desk.stop();
      desk.launcher = LAUNCHER;
      await desk.start();
      await put(attic, "unsent");
      await put(desk, "unseen");
      const refusal =
        /attic.*runs Lux9 0\.6\.0, and this node needs 0\.7\.0 or later\. Install the new version over it/;
      await until("desk refuses attic", async () => refusal.test(await desk.run("mesh", "peers")), WAIT_MS);
      assert.match((await desk.try("mesh", "ping", "attic")).err, refusal);
      const summary = await desk.try("status", "--wait", "--check");
      assert.match(summary.out, /version of attic.* is 0\.6\.0.*install the new version over it/);
      assert.equal(summary.code, 1, summary.out);
      assert.equal((await attic.try("status", "--check")).code, 1);
      for (const path of ["/data/unsent", "/n/attic/data/before"]) assert.ok(!await has(desk, path), path);
      for (const path of ["/data/unseen", "/n/desk/data/unseen"]) assert.ok(!await has(attic, path), path);
    });

    await t.step("today's commands refuse it, but can stop it", async () => {
      attic.launcher = LAUNCHER;
      for (
        const line of ["status --check", "ls /data", "mesh status", "share data", "volume rm data --dry-run"]
      ) {
        const { code, err } = await attic.try(...line.split(" "));
        assert.equal(code, 1, line);
        assert.ok(err.includes(`The node at ${attic.home} runs Lux9 0.6.0`), err);
        assert.match(err, /Install the new version over it/);
      }
      const byAddress = await attic.try("status", "--check", "-a", `unix!${attic.home}/run/9p`);
      assert.match(byAddress.err, /runs Lux9 0\.6\.0/);
      assert.match(await attic.run("down"), /Stopped the node/);
      await attic.node.ended;
    });

    await t.step("after its upgrade it is still a member, and sends its changes", async () => {
      await attic.start();
      await until("desk gets the unsent file", () => has(desk, "/data/unsent"), WAIT_MS);
      await until("attic gets the other", () => has(attic, "/data/unseen"), WAIT_MS);
      await until("desk reads attic's tree", () => has(desk, "/n/attic/data/before"), WAIT_MS);
      await attic.run("lock", "--wait", "60s", "door", "--", "true");
    });
  },
);
