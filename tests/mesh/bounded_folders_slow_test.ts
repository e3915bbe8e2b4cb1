/** Synced folders on bounded copies in a mesh. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { isEvicted } from "../../faces/client/files/mod.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { Lab, type LabNode } from "./lab.ts";
import { networkMissing } from "./network.ts";

const WAIT_MS = 60_000;
const BOUND = ["volume", "cache", "photos", "2MB", "--yes"];

async function evicts(node: LabNode, name: string): Promise<void> {
  await using tree = await node.tree();
  await until(`${node.name} evicts ${name}`, () => isEvicted(tree, `/vol/photos/${name}`), WAIT_MS);
}

interopTest("bounded copies with synced folders", await networkMissing(), async (t) => {
  await using lab = await Lab.meshed(["alpha", "beta"]);
  const [alpha, beta] = lab.nodes;
  const [here, there, usb] = ["photos", "copy", "usb"].map((name) => `${lab.network.folder}/${name}`);
  const addPhoto = (name: string) => Deno.writeFile(`${here}/${name}`, randomBytes(4e6));
  await Deno.mkdir(here);
  await addPhoto("first");
  await alpha.run("share", here, "--sync");
  await alpha.run("vault", "add", "photos", usb);
  await alpha.run(...BOUND);
  await evicts(alpha, "first");

  await t.step("a peer without the vault gets evicted files, at first and after it was away", async () => {
    await beta.run("subscribe", "photos", "--sync", there);
    await mustRun("diff", ["-r", here, there]);
    await beta.run("mesh", "pause");
    await addPhoto("second");
    await alpha.run("vault", "sync");
    await evicts(alpha, "second");
    await beta.run("mesh", "resume");
    await lab.allMeet();
    await beta.run("status", "--wait");
    await mustRun("diff", ["-r", here, there]);
  });

  await t.step("a bound without a vault or a whole copy is refused", async () => {
    const { code, err } = await beta.try(...BOUND);
    assert.equal(code, 1);
    assert.match(err, /would stop photos from syncing.*keep all contents on alpha/);
    assert.match(await beta.run("volume", "cache", "photos"), /has no cache limit/);
  });

  await t.step("so is a bound on the whole copy that another bound needs, even with a vault", async () => {
    await alpha.run("volume", "cache", "photos", "none");
    await beta.run(...BOUND);
    const { code, err } = await alpha.try(...BOUND);
    assert.equal(code, 1);
    assert.match(err, /the limit on beta needs a node that keeps all contents/);
  });

  await t.step("a received file is read from the folder while the peer is away", async () => {
    await evicts(beta, "first");
    await alpha.stop();
    await using tree = await beta.tree();
    assert.equal(
      (await tree.readFile("/vol/photos/first")).toHex() === Deno.readFileSync(`${here}/first`).toHex(),
      true,
    );
  });
});
