import assert from "node:assert/strict";
import { LAUNCHER } from "../../../os/mod.ts";
import { interopTest } from "../../interop/interop_test_case.ts";
import { GUEST_RELEASE, releaseMissing, unpackRelease } from "../../released/program.ts";
import { until } from "../../support/slowness.ts";
import { Lab } from "../lab.ts";
import { networkMissing } from "../network.ts";

interopTest(
  `a guest of ${GUEST_RELEASE} keeps its one volume, and gains no other, while its mesh is upgraded`,
  await releaseMissing(GUEST_RELEASE) ?? await networkMissing(),
  async () => {
    await using lab = await Lab.start([]);
    const launcher = await unpackRelease(GUEST_RELEASE, lab.network.folder);
    for (const name of ["host", "visitor"]) {
      await lab.network.add(name);
      await lab.add(name, { launcher });
    }
    const [host, visitor] = lab.nodes;
    await host.run("mesh", "init", "lab", "--name", "host");
    for (const volume of ["trip", "diary"]) {
      await host.run("volume", "create", volume);
      await host.run("share", volume);
    }
    await visitor.run("join", (await host.run("invite", "--only", "trip")).trim(), "--name", "visitor");
    await visitor.run("subscribe", "trip");

    for (const upgraded of [host, visitor]) {
      await upgraded.stop();
      upgraded.launcher = LAUNCHER;
      await upgraded.start();
      for (const [writer, reader] of [[host, visitor], [visitor, host]]) {
        await using from = await writer.tree();
        await using to = await reader.tree();
        const path = `/vol/trip/${upgraded.name}-${writer.name}`;
        await from.writeFile(path, "Oslo");
        await until(
          `${path} arrives`,
          () => to.readText(path).then((text) => text === "Oslo", () => false),
          60_000,
        );
      }
      assert.equal((await visitor.try("subscribe", "diary")).code, 1);
    }
  },
);
