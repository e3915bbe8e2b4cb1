/** After an update, the installed command is older than the node. After an upgrade by hand, it is newer until the restart. */
import assert from "node:assert/strict";
import { LAUNCHER } from "../../os/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { PREVIOUS_RELEASE, releaseMissing, sharedRelease } from "./program.ts";

/** The plain check comes last, since it reports only what the others have made the node find. */
const CHECKS = ["status --wait --check", "vault sync", "status --check"];

interopTest(
  `the checks of a backup work between ${PREVIOUS_RELEASE} and today`,
  await releaseMissing(PREVIOUS_RELEASE) ?? await networkMissing(),
  async (t) => {
    await using lab = await Lab.start(["today"]);
    await lab.network.add("last");
    const released = await sharedRelease(PREVIOUS_RELEASE);
    const last = await lab.add("last", { launcher: released });
    await t.step("today's commands with the released node", () => checkBackup(last, LAUNCHER));
    await t.step("the released commands with today's node", () => checkBackup(lab.node("today"), released));
  },
);

async function checkBackup(node: LabNode, commands: string): Promise<void> {
  node.launcher = commands;
  const folder = `${node.home}-work`;
  const vault = `${node.home}-usb`;
  async function expect(code: number, pattern: RegExp): Promise<void> {
    for (const check of CHECKS) {
      const said = await node.try(...check.split(" "));
      assert.equal(said.code, code, `${check}: ${said.out}${said.err}`);
      assert.match(said.out + said.err, pattern, check);
    }
  }

  Deno.mkdirSync(folder);
  Deno.writeTextFileSync(`${folder}/report`, "draft");
  await node.run("vault", "add", folder, vault);
  Deno.writeTextFileSync(`${folder}/report`, "final");
  await expect(0, /backed up|up to date/);

  // A rule of Syncthing holds a new file out of the backup.
  Deno.writeTextFileSync(`${folder}/.stignore`, "*.raw\n");
  Deno.writeTextFileSync(`${folder}/photo.raw`, "light");
  await expect(1, /photo\.raw/);
  await node.run("folder", "confirm", folder);
  await expect(0, /backed up|up to date/);

  Deno.renameSync(folder, `${folder}-moved`);
  await expect(1, /missing/);
}
