import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { IS_SHORT, slow } from "../../support/form.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { startNode } from "../vault_node.ts";
import { shellIn } from "./files.ts";

const ALL_IS_WELL = /^All is in sync and backed up\. Every backup of \S+ is on the same disk as the files\n/;

Deno.test("the verdict on a backup folder", (t) =>
  inFolder(async (top) => {
    const sh = shellIn(top);
    await using node = await startNode();
    const { on, usb, key, home } = node;
    const ada = `${top}/ada`;
    async function check(code: number, expected: RegExp): Promise<void> {
      const result = await lux9("status", "--wait", "--check", "--home", home);
      assert.match(result.out, expected);
      assert.equal(result.code, code, result.out);
    }
    sh("mkdir -p ada/notes/old; echo 1 >ada/notes/old/monday; ln -s old ada/notes/link");
    await on("folder", "add", `${ada}/notes`, "/data/notes");
    await on("vault", "add", ada, usb, "--exclude", "*.iso", ...key);

    await t.step("a synced folder in it is backed up, and the rest is named", async () => {
      await check(0, ALL_IS_WELL);
      assert.deepEqual((await on("advise")).match(/(?<=--mute )\S+/g), ["same-disk:ada"]);
      sh("echo 1 >ada/notes/disk.iso");
      await check(0, /no backup of some files in \S+notes\. .*leaves out disk.iso\n/s);
      sh("rm ada/notes/disk.iso");
      await node.write("/data/elsewhere", "text");
      await check(1, /data is not backed up\. .*other files: \/elsewhere\n/s);
      await on("rm", "/data/elsewhere");
      await on("folder", "rm", `${ada}/notes`);
      await on("rm", "-r", "/data/notes");
    });

    if (IS_SHORT) return;

    await t.step(
      "an exclusion of 0.4.0 that misses its path fails the check until it is repeated",
      async () => {
        sh(`mkdir 'ada/Tax [2025]'; echo 1 >'ada/Tax [2025]/form'; cp ${home}/lux9.yaml before.yaml`);
        sh(`sed 's|"\\*.iso"|"/Tax [2025]"|' before.yaml >old.yaml`);
        await on("apply", `${top}/old.yaml`);
        await check(1, /backs up \S+ada\/Tax \[2025\], although .* --exclude '\S+ada\/Tax \[2025\]'/s);
        await on("vault", "add", ada, usb, "--exclude", `${ada}/Tax [2025]`);
        await check(0, ALL_IS_WELL);
        sh("rm -r 'ada/Tax [2025]'");
        await on("apply", `${top}/before.yaml`);
        // A backup learns a folder's new settings only when the folder has started with them.
        await check(0, ALL_IS_WELL);
      },
    );

    await t.step("its loss fails the check until it is back, with its exclusions", async () => {
      sh("echo '{}' >deployed.yaml");
      await on("apply", `${top}/deployed.yaml`);
      await check(
        1,
        /ada is not backed up\. .*lux9 folder retire \S+ada,.*lux9 folder add \S+ada \/vol\/ada /s,
      );
      await node.fails(/no longer gets the changes of \S+ada\./, "vault", "sync");
      // Only a backup folder may contain another synced folder.
      await on("folder", "add", `${ada}/notes`, "/data/notes");
      await node.fails(/overlaps/, "folder", "add", ada, "/data/ada");
      await on("folder", "add", ada, "/vol/ada");
      await on("folder", "rm", `${ada}/notes`);
      await on("rm", "-r", "/data/notes");
      assert.deepEqual((await node.json("/folders.json"))[0].backup, { exclude: ["*.iso"] });
      await check(0, ALL_IS_WELL);
    });

    await t.step("or until it is retired", async () => {
      await node.fails(/still synced/, "folder", "retire", ada);
      assert.match((await lux9("folder", "rm", ada, "--home", home)).err, /folder add .*folder retire/);
      await on("folder", "retire", ada);
      await check(0, ALL_IS_WELL);
    });

    await t.step("damage that a check has found fails it until the next one finds none", async () => {
      await node.write("/vol/ada/text", randomBytes(5000).toString("hex"));
      await on("snapshot", "create", "ada", "settled");
      await on("vault", "sync");
      sh(`cp -r ${home}/volumes/ada/packs .`);
      const overwrite = (source: string) =>
        sh(
          `for pack in packs/*; do dd if=${source} of=${home}/volumes/ada/$pack bs=1k count=4 conv=notrunc 2>&1; done`,
        );
      overwrite("/dev/zero");
      await node.fails(/is damaged/, "volume", "verify", "ada");
      const { code, out } = await lux9("status", "--check", "--home", home);
      assert.match(out, /! advice damaged-volume: .*--heal.*--mute damaged-volume:ada:\w+\n/);
      assert.equal(code, 1);
      overwrite("$pack");
      await on("volume", "verify", "ada");
      assert.doesNotMatch(await on("advise"), /damaged/);
    });
  }));

slow.test("a backup folder that was lost under 0.4.0 is reported after the upgrade, until it is retired", () =>
  inFolder(async (top) => {
    const sh = shellIn(top);
    const home = `${top}/home`;
    const on = (...words: string[]) => ok(...words, "--home", home);
    const lostFolders = async () => JSON.parse(await on("cat", "/vaults.json")).vaults[0].lostFolders;
    sh("mkdir home ada; echo 1 >ada/text; echo '{}' >deployed.yaml");
    {
      await using _node = await TestNode.start({ home, data: "volume" });
      await on("vault", "add", `${top}/ada`, `${top}/usb`, "--exclude", "*.iso");
      await on("apply", `${top}/deployed.yaml`);
    }
    // 0.4.0 does not remember the folders of a backup, and drops that list when it updates the vault.
    sh(`sed -i 's/"sources":/"dropped":/' home/vaults/links/*/link.json`);
    {
      await using _node = await TestNode.start({ home, data: "volume" });
      assert.deepEqual(await lostFolders(), [
        { folder: `${top}/ada`, path: "/vol/ada", backup: { exclude: ["*.iso"] } },
      ]);
      await on("folder", "retire", `${top}/ada`);
    }
    await using _node = await TestNode.start({ home, data: "volume" });
    assert.equal(await lostFolders(), undefined);
  }));
