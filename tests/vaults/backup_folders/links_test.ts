/** A backup is compared with the folder as the user sees it, through its symlinks. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { IS_SHORT } from "../../support/form.ts";
import { inFolder, lux9 } from "../../support/lux9_command.ts";
import { startNode } from "../vault_node.ts";

Deno.test("a folder behind a symlink needs a backup", (t) =>
  inFolder(async (top) => {
    await using node = await startNode();
    const { on, fails, usb, key, home } = node;
    for (const dir of ["one", "two", "big/Pictures", "big/Films", "cache/wheels", "one/inner"]) {
      fs.mkdirSync(`${top}/${dir}`, { recursive: true });
      fs.writeFileSync(`${top}/${dir}/file`, "");
    }
    fs.writeFileSync(`${top}/cache/CACHEDIR.TAG`, "Signature: 8a477f597d28d172789f06886806bc55");
    const harmless = ["inner", "../cache/wheels", "../cache/CACHEDIR.TAG", "../later", home];
    for (const [i, target] of harmless.entries()) fs.symlinkSync(target, `${top}/one/link${i}`);
    fs.symlinkSync("one", `${top}/home`);
    await on("vault", "add", `${top}/home`, usb, ...key);
    await on("vault", "sync");

    await t.step("a new link fails the check until its folder is backed up", async () => {
      fs.symlinkSync(`${top}/big/Pictures`, `${top}/one/Pictures`);
      const { code, out } = await lux9("status", "--wait", "--check", "--home", home);
      assert.equal(code, 1);
      assert.match(out, /no backup: Pictures \(\S+big\/Pictures\)\. /);
      await on("vault", "add", `${top}/big`, usb, "--exclude", "Films");
      await on("vault", "sync");
    });

    if (IS_SHORT) return;

    await t.step(
      "so do a target that appears and one that is excluded, until the links are ignored",
      async () => {
        fs.mkdirSync(`${top}/later`);
        fs.writeFileSync(`${top}/later/file`, "");
        fs.symlinkSync(`${top}/big/Films`, `${top}/one/inner/Films`);
        await fails(/a line for each: \/link3, \/inner\/Films/, "vault", "sync", "one");
        fs.writeFileSync(`${top}/one/.lux9ignore`, "/link3\n/inner/Films\n");
        await on("vault", "sync");
      },
    );

    await t.step("so does the named path, once it leads elsewhere", async () => {
      fs.unlinkSync(`${top}/home`);
      fs.symlinkSync("two", `${top}/home`);
      await fails(/home, but that now leads to \S+two/, "vault", "sync", "one");
      await on("vault", "add", `${top}/one`, usb);
      await on("vault", "sync");
    });

    await t.step("also if it was named to folder add, and the vault got the volume's name", async () => {
      fs.mkdirSync(`${top}/three`);
      fs.symlinkSync("three", `${top}/synced`);
      await on("folder", "add", `${top}/synced`, "/data/synced");
      await on("vault", "add", "data", usb);
      fs.unlinkSync(`${top}/synced`);
      fs.symlinkSync("two", `${top}/synced`);
      await fails(/synced, but that now leads to \S+two/, "vault", "sync", "data");
      fs.unlinkSync(`${top}/synced`);
      fs.symlinkSync("unplugged/three", `${top}/synced`);
      await fails(/synced, but that now leads to \S+unplugged/, "vault", "sync", "data");
    });

    await t.step("a dry run refuses the vaults that the command refuses", async () => {
      await fails(/There is no folder/, "vault", "add", `${top}/two`, `${top}/unplugged/usb`, "--dry-run");
    });
  }));
