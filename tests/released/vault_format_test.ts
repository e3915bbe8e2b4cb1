import assert from "node:assert/strict";
import { dirname } from "node:path";
import { whyOutgrown } from "../../node/releases/versions/outgrown.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { GUEST_RELEASE, releaseMissing, unpackRelease } from "./program.ts";

interopTest(
  "a vault keeps format 3 for a node with 0.3.0, which status names, and gets format 4 after its upgrade",
  await networkMissing() ?? await releaseMissing(GUEST_RELEASE),
  async () => {
    await using lab = await Lab.start(["alpha"]);
    const top = lab.network.folder;
    const release = await unpackRelease(GUEST_RELEASE, top);
    await lab.network.add("pi");
    const pi = await lab.add("pi", { launcher: release });
    const [alpha] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await pi.run("join", (await alpha.run("invite")).trim(), "--name", "pi");
    await alpha.run("share", "data");
    await lab.subscribe(pi);
    const add = ["vault", "add", "data", `${top}/usb`];
    const restore = ["vault", "restore", `${top}/usb`, "--key", `${top}/key`, "--to", `${top}/out`];
    await using tree = await alpha.tree();
    await tree.writeFile("/data/before", "plain ".repeat(1000));
    Deno.writeTextFileSync(`${top}/key`, /AGE-SECRET\S+/.exec(await alpha.run(...add))![0]);

    assert.match(
      await alpha.run("status", "--short"),
      /not yet record.*owners and ACLs.*upgrade lux9 on pi first/,
    );
    const { code, err } = await alpha.try(...add, "--compress");
    assert.equal(code, 1);
    assert.match(err, /cannot compress in its present format/);
    await pi.run(...add);
    await pi.run(...restore);
    assert.equal(await whyOutgrown(alpha.home, dirname(release)), undefined);

    await pi.stop();
    pi.launcher = LAUNCHER;
    await pi.start();
    await lab.allMeet(60_000);
    const [{ upgrade, compresses }] = JSON.parse(await alpha.run("vault", "sync", "--json"));
    assert.deepEqual([upgrade, compresses], [undefined, undefined]);
    assert.match(await whyOutgrown(alpha.home, dirname(release)) ?? "", /cannot read the vault of data/);
    await pi.run(...add, "--compress");
    await tree.writeFile("/data/after", "compressed ".repeat(1000));
    assert.equal(JSON.parse(await alpha.run("vault", "sync", "--json"))[0].compresses, true);
    await pi.run(...restore);
    assert.equal(Deno.readTextFileSync(`${top}/out/before`), "plain ".repeat(1000));
    assert.equal(Deno.readTextFileSync(`${top}/out/after`), "compressed ".repeat(1000));

    await pi.stop();
    pi.launcher = release;
    assert.match((await pi.try(...restore)).err, /has format 4.*upgrade lux9/);
  },
);
