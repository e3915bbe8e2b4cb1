/** A bounded volume reads evicted contents from its synced folder. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import {
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { isEvicted } from "../../faces/client/files/mod.ts";
import { IS_SHORT } from "../support/form.ts";
import { lux9 } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { MB } from "./cache_gauges.ts";
import { startNode } from "./vault_node.ts";

Deno.test("a bounded volume whose vault dies still has its synced folder", async (t) => {
  await using stack = new AsyncDisposableStack();
  const top = stack.adopt(Deno.makeTempDirSync(), (path) => rmSync(path, { recursive: true }));
  const node = stack.use(await startNode());
  const { on, fails, client, usb, key, home } = node;
  const folder = `${top}/photos`;
  const photos = new Map(["a", "b", "c"].map((name) => [name, randomBytes(3 * MB)]));
  const order = (verb: string) => node.write("/folders.ctl", `${verb} ${folder}`);
  const evicted = (path: string) => until(`${path} is evicted`, () => isEvicted(client, path), 30_000);
  const advises = (isAlarmed: boolean) =>
    until(
      "the advice changes",
      async () => /data has no backup/.test((await lux9("advise", "--home", home)).out) === isAlarmed,
      90_000,
    );
  async function removeVault(vault: string, warning: RegExp): Promise<void> {
    const { code, err } = await lux9("vault", "rm", "data", vault, "--home", home);
    assert.equal(code, 0, err);
    assert.match(err, warning);
  }

  mkdirSync(`${folder}/old`, { recursive: true });
  for (const [name, bytes] of photos) writeFileSync(`${folder}/old/${name}`, bytes);
  await client.writeFile("/data/outside", randomBytes(3 * MB));
  await on("folder", "add", folder, "/data/photos");
  await on("vault", "add", "data", usb, ...key);
  await on("volume", "cache", "data", "1MB");
  await evicted("/data/outside");
  for (const name of photos.keys()) await evicted(`/data/photos/old/${name}`);

  await t.step("the vault counts as a backup only if the folder has all evicted files", async () => {
    await advises(true);
    await on("rm", "/data/outside");
    await on("vault", "sync");
    await advises(false);
    assert.doesNotMatch(await on("status", "--short"), /not backed up|no second vault/);
  });

  rmSync(usb, { recursive: true });

  await t.step("no read uses other bytes, a file with another time, or a symlink", async () => {
    await order("pause");
    const file = `${folder}/old/a`;
    const sec = statSync(file).mtimeMs / 1000;
    const isRefused = () => assert.rejects(client.readFile("/data/photos/old/a"), /Input\/output error/);
    renameSync(`${folder}/old`, `${top}/aside`);
    symlinkSync(`${top}/aside`, `${folder}/old`);
    await isRefused();
    Deno.removeSync(`${folder}/old`);
    cpSync(`${top}/aside`, `${folder}/old`, { recursive: true });
    utimesSync(file, sec, sec - 60);
    await isRefused();
    writeFileSync(file, randomBytes(3 * MB));
    utimesSync(file, sec, sec);
    await isRefused();
    rmSync(`${folder}/old`, { recursive: true });
    renameSync(`${top}/aside`, `${folder}/old`);
    await order("resume");
  });

  await t.step("a read gets the folder's file, also after a rename", async () => {
    await order("scan");
    renameSync(`${folder}/old`, `${folder}/new`);
    await order("scan");
    await evicted("/data/photos/new/a");
    assert.ok(photos.get("a")!.equals(await client.readFile("/data/photos/new/a")));
  });

  if (IS_SHORT) return;

  await t.step("a new vault gets all files, and replaces the dead one", async () => {
    await fails(/First run lux9 vault add data VAULT/, "vault", "rm", "data", usb);
    await on("vault", "add", "data", `${usb}2`, ...key);
    await on("vault", "restore", "data", `${usb}2`, ...key, "--to", `${top}/restored`);
    for (const [name, bytes] of photos) {
      assert.ok(bytes.equals(readFileSync(`${top}/restored/photos/new/${name}`)), name);
    }
    await removeVault(usb, /only copy of earlier versions.*usb2 has the current files/);
    photos.set("d", randomBytes(3 * MB));
    writeFileSync(`${folder}/new/d`, photos.get("d")!);
    await on("vault", "sync");
    await evicted("/data/photos/new/d");
    await fails(/may have the only copy of contents/, "vault", "rm", "data", `${usb}2`);
  });

  await t.step("without any vault, ending the bound takes the files back", async () => {
    rmSync(`${usb}2`, { recursive: true });
    await fails(/has all current files.*lux9 vault rm/, "volume", "cache", "data", "none");
    await removeVault(`${usb}2`, /This node has all current files/);
    await order("rm");
    for (const [name, bytes] of photos) {
      assert.ok(bytes.equals(await client.readFile(`/data/photos/new/${name}`)), name);
    }
  });
});
