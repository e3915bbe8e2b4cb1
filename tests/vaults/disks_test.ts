/** An unplugged disk, a deleted backup and a vault beside its files are three different things. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { withDisk } from "../../services/vaults/backup/vault_disk.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { lux9, run } from "../support/lux9_command.ts";
import { LoopDisk, loopDisksMissing } from "../thin/loop_disk.ts";
import { startNode } from "./vault_node.ts";

interopTest("a vault's disk is remembered", await loopDisksMissing(), async (t) => {
  await using stack = new AsyncDisposableStack();
  const top = stack.adopt(
    fs.realpathSync(Deno.makeTempDirSync()),
    (path) => fs.rmSync(path, { recursive: true }),
  );
  const disk = stack.use(await LoopDisk.make(`${top}/usb`, 64));
  const { on, fails, key, home } = stack.use(await startNode());
  const said = (...words: string[]) => lux9(...words, "--home", home);
  async function status(code: number, text: RegExp): Promise<void> {
    const found = await said("status", "--check");
    assert.match(found.out, text);
    assert.equal(found.code, code, found.out);
  }
  const photos = `${top}/photos`;
  fs.mkdirSync(`${photos}/old`, { recursive: true });
  fs.writeFileSync(`${photos}/one`, "1");
  for (const name of ["a", "b"]) fs.writeFileSync(`${photos}/old/${name}`, name);
  fs.chmodSync(`${photos}/old`, 0o555);
  assert.doesNotMatch((await said("vault", "add", photos, disk.at, ...key)).err, /same disk/);

  await t.step("the commands take the folder's path", async () => {
    assert.match(await on("vault", "sync", `${photos}/old`), /photos in .* is up to date/);
    assert.match(await on("vault", "check", photos, ...key), /can be restored/);
    await fails(/only a part of/, "vault", "rm", `${photos}/old`, disk.at);
    await fails(/does not back up/, "vault", "rm", `${top}/other/photos`, disk.at);
    await lux9("vault", "restore", photos, disk.at, ...key, "--to", `${top}/out`, "--home", `${top}/new`);
    assert.equal(fs.readFileSync(`${top}/out/one`, "utf8"), "1");
  });

  await t.step("the folder above a restored file gets its mode, and keeps it", async () => {
    for (const name of ["a", "b"]) {
      await on("vault", "restore", disk.at, ...key, "--path", `old/${name}`, "--to", `${top}/part`);
      assert.equal(fs.statSync(`${top}/part/old`).mode & 0o777, 0o555);
    }
  });

  await t.step("unplugged is no problem, and nothing goes into the empty mount point", async () => {
    await disk.unplug();
    await status(0, /away, and nothing has changed/);
    await fails(/No disk is mounted at/, "vault", "add", "data", `${disk.at}/second`);
    assert.deepEqual(fs.readdirSync(disk.at), []);
    await on("mkdir", "/vol/photos/later");
    await status(1, /lacks the latest changes/);
  });

  await t.step("a deleted backup fails the check until it is stored again", async () => {
    await disk.plug();
    await on("vault", "sync");
    for (const name of fs.readdirSync(disk.at)) fs.rmSync(`${disk.at}/${name}`, { recursive: true });
    await status(1, /the backup was deleted/);
    assert.match(await on("vault", "add", photos, disk.at), /is up to date/);
  });

  await t.step("so does a disk that was formatted", async () => {
    await disk.unplug();
    fs.rmSync(`${disk.at}.img`);
    await run("mkfs.ext4", "-q", `${disk.at}.img`, "64M");
    await disk.plug();
    await status(1, /or was formatted/);
  });

  await t.step("a vault beside the files gets a warning", async () => {
    assert.match((await said("vault", "add", photos, `${top}/beside`)).err, /same disk as the files/);
  });
});

Deno.test("a vault that has been away for two weeks gets a warning", () => {
  const warningAfter = (days: number) =>
    withDisk(
      { volume: "v", vault: "/usb", state: "away", hasChanges: false },
      { seen: Date.now() / 1000 - days * 86_400 - 60 } as never,
      "unplugged",
    ).warning;
  assert.equal(warningAfter(13), undefined);
  assert.match(warningAfter(40)!, /not been seen for 40 days/);
});
