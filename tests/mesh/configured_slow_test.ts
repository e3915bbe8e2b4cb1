import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab } from "./lab.ts";
import { networkMissing } from "./network.ts";

interopTest(
  "subscriptions and mesh settings of lux9.yaml are applied live",
  await networkMissing({}),
  async () => {
    await using lab = await Lab.start(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    const file = `${beta.home}/lux9.yaml`;
    const apply = async (yaml: string) => (await Deno.writeTextFile(file, yaml), await beta.run("apply"));
    const here = async () => (await beta.status()).volumes[0]?.here;

    // Declared before the node is in a mesh, and before the volume is shared.
    assert.match(
      await apply("subscriptions:\n  - {volume: data, as: notes, at: /notes}\n"),
      /subscribe to data, as notes, at \/notes, once this node is in a mesh/,
    );
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    assert.match(
      await beta.run("mesh", "status"),
      /Waiting to subscribe to data: The mesh shares no volume "data"/,
    );
    await alpha.run("mkdir", "/data/garden");
    await alpha.run("share", "data");
    await until("beta has a copy", async () => (await here())?.state === "whole");
    assert.deepEqual((await here())?.at, ["/notes"]);
    assert.equal((await beta.status()).waiting, undefined);

    assert.doesNotMatch(await Deno.readTextFile(file), /mounts/);

    await apply(
      "subscriptions:\n  - {volume: data, as: notes, at: /team, contents: on-demand}\nmesh: {listen: [tcp!0.0.0.0!5777]}\n",
    );
    assert.deepEqual((await here())?.at, ["/team"]);
    await until("the copy is on demand", async () => (await here())?.contents === "on-demand");
    const { addresses } = await beta.status();
    assert.ok(
      addresses.length > 0 && addresses.every((address) => address.endsWith("!5777")),
      `${addresses}`,
    );
    await alpha.run("mkdir", "/data/later");
    await until("a change arrives", async () => (await beta.try("stat", "/team/later")).code === 0);

    // Otherwise the next start would subscribe again.
    await beta.run("unsubscribe", "data");
    assert.doesNotMatch(await Deno.readTextFile(file), /volume: data/);
    assert.equal(await here(), undefined);
    await beta.run("stat", "/team/later");
  },
);
