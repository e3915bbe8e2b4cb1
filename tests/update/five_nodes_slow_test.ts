/** Five real nodes, three of them voters, each with a client that appends and syncs through a mount. */
import assert from "node:assert/strict";
import { Lab } from "../mesh/lab.ts";
import { testShort } from "../mesh/mesh_case.ts";
import { slowness } from "../support/slowness.ts";
import { underLoad } from "./under_load.ts";
import { FAULTS, type Patches, writeTestRelease } from "./test_release.ts";
import { statusWhen } from "./updates.ts";

const NAMES = ["alpha", "beta", "gamma", "delta", "omega"];

const yaml = (timeoutSeconds: number) =>
  `update: {channel: stable, soakSeconds: 2, timeoutSeconds: ${timeoutSeconds}}\n`;

await testShort([{
  name: "five nodes under load take a good release, and three bad ones stop at the canary",
  async run({ tell }) {
    await using lab = await Lab.meshed(NAMES, { yaml: yaml(600) });
    const [alpha, beta, , , omega] = lab.nodes;
    const { folder } = lab.network;
    await alpha.run("mesh", "voters", "add", "beta", "gamma");
    await alpha.run("release", "init", "--root-key", `${folder}/root.key`);
    await statusWhen(alpha.home, "all report", ({ nodes }) => nodes.length === NAMES.length);
    async function roll(version: string, patches?: Patches): Promise<void> {
      await alpha.run("release", "publish", writeTestRelease(`${folder}/${version}`, version, patches));
      await alpha.run("update", "roll", version, "--canary", "beta");
    }
    assert.match((await beta.try("update", "pause")).err, /needs the role admin/);

    const waits = await underLoad(lab, async () => {
      await roll("9.2.0");
      const done = await statusWhen(
        alpha.home,
        "the roll ends",
        ({ roll }) => roll?.state !== "running",
        180_000,
      );
      assert.deepEqual(
        done.nodes.map(({ version }) => version),
        NAMES.map(() => "9.2.0"),
        JSON.stringify(done),
      );
    });
    tell(waits);

    await Deno.writeTextFile(`${beta.home}/lux9.yaml`, yaml(Math.ceil(8 * slowness())));
    await beta.run("apply");
    const bad = [
      ["crashes", /broken at work/],
      ["hangs", /it hung/],
      ["loses the network", /reach the mesh/],
    ] as const;
    for (const [at, [fault, reason]] of bad.entries()) {
      await roll(`9.3.${at}`, FAULTS[fault]);
      const { roll: stopped, nodes } = await statusWhen(
        alpha.home,
        fault,
        ({ roll }) => roll?.state !== "running",
      );
      assert.match(stopped?.reason ?? "", reason);
      assert.deepEqual(
        nodes.map(({ version, failures }) => [version, failures.length]),
        nodes.map(({ name }) => ["9.2.0", name === "beta" ? at + 1 : 0]),
      );
      tell(stopped!.reason!);
    }

    // A node that was away catches up, and the others do not wait for it.
    await omega.stop();
    await alpha.run("update", "rollback");
    await statusWhen(
      alpha.home,
      "the others go back",
      ({ roll }) => `${roll?.remaining}` === "omega",
      180_000,
    );
    await omega.start();
    await statusWhen(alpha.home, "omega follows", ({ roll }) => roll?.state === "done");
    await Promise.all(lab.nodes.map((node) => node.stop()));
  },
}]);
