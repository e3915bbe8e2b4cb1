/** A first backup writes to its vault before and after the scan. Each test changes the world in between. */
import assert from "node:assert/strict";
import { exists } from "../../../os/mod.ts";
import { inFolder, lux9 } from "../../support/lux9_command.ts";
import { order } from "../../../faces/client/control/mod.ts";
import { Tree } from "../../../9p/mod.ts";
import { until } from "../../support/slowness.ts";
import { startNode } from "../vault_node.ts";
import { shellIn } from "./files.ts";

const FILES = 3000;

Deno.test("a first backup that is interrupted during its scan", (t) =>
  inFolder(async (top) => {
    const sh = shellIn(top);
    await using node = await startNode();
    const { on, key, home } = node;
    await using tree = await Tree.dial(`unix!${home}/run/9p`);
    /** Starts a backup of a new folder, and returns as soon as that is being scanned. */
    async function begin(name: string) {
      sh(`mkdir ${name}; cd ${name}; seq ${FILES} | split -l 1 -a 3`);
      const added = lux9("vault", "add", `${top}/${name}`, `${top}/${name}.usb`, ...key, "--home", home);
      await until(
        "the scan begins",
        async () => (await Deno.readTextFile(`${home}/lux9.yaml`).catch(() => "")).includes(`${top}/${name}`),
        60_000,
      );
      return { added };
    }

    await t.step("has no restore point until the folder is resumed", async () => {
      const { added } = await begin("paused");
      await order(tree, ["pause", `${top}/paused`], "/folders.ctl");
      const { code, err } = await added;
      assert.match(err, /no restore point yet, because .*paused has not been scanned/);
      assert.equal(code, 1);
      const restore = ["vault", "restore", "paused", `${top}/paused.usb`, ...key, "--to", `${top}/back`];
      assert.match((await lux9(...restore, "--home", `${top}/other`)).err, /never completed/);
      const second = await lux9("vault", "add", `${top}/paused`, `${top}/second.usb`, ...key, "--home", home);
      assert.match(second.err, /no restore point yet/);
      await on("folder", "resume", `${top}/paused`);
      await on("vault", "sync", "paused");
      await on(...restore);
      sh("diff -r paused back");
    });

    await t.step("has no restore point if the folder is removed, until it is added again", async () => {
      const { added } = await begin("removed");
      await until(
        "the volume has a file",
        async () => (await Array.fromAsync(tree.list("/vol/removed"))).length > 0,
        60_000,
      );
      await order(tree, ["rm", `${top}/removed`], "/folders.ctl");
      assert.equal((await added).code, 1);
      const refused = await lux9(
        "vault",
        "check",
        "removed",
        `${top}/removed.usb`,
        ...key,
        "--home",
        `${top}/other`,
      );
      assert.match(refused.err, /never completed/);
      assert.match((await lux9("vault", "sync", "removed", "--home", home)).err, /Repeat lux9 vault add/);
      await on("vault", "add", `${top}/removed`, `${top}/removed.usb`, ...key);
      await on("vault", "restore", "removed", `${top}/removed.usb`, ...key, "--to", `${top}/again`);
      sh("diff -r removed again");
    });

    await t.step("does not begin anew in the place of a vault that has gone", async () => {
      const { added } = await begin("unplugged");
      sh("mv unplugged.usb elsewhere");
      assert.equal((await added).code, 1);
      assert.equal(exists(`${top}/unplugged.usb`), false);
    });
  }));
