/** A vault is known by what it contains, and not by its address. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, renameSync, rmSync, symlinkSync } from "node:fs";
import type { VaultRow } from "../../services/vaults/mod.ts";
import { IS_SHORT, slow } from "../support/form.ts";
import { lux9 } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { startNode, type VaultNode } from "./vault_node.ts";

/** Runs a command that must succeed, and returns its warnings. */
async function warningsOf({ home }: VaultNode, ...words: string[]): Promise<string> {
  const { code, err } = await lux9(...words, "--home", home);
  assert.equal(code, 0, err);
  return err;
}

function swap(one: string, other: string): void {
  renameSync(one, `${one}-swapping`);
  renameSync(other, one);
  renameSync(`${one}-swapping`, other);
}

Deno.test("the vault of a bounded volume under several addresses", async (t) => {
  await using node = await startNode();
  const { on, fails, usb, key, client } = node;
  const [link, moved, copy] = ["link", "moved", "copy"].map((name) => `${usb}-${name}`);
  const rows = async (): Promise<VaultRow[]> => JSON.parse(await on("vault", "ls", "--json"));
  const places = async () => (await rows()).map(({ vault, takesEvicted = false }) => [vault, takesEvicted]);
  const photo = randomBytes(3e6);
  await client.writeFile("/data/photo", photo);
  await on("vault", "add", "data", usb, ...key);
  await on("volume", "cache", "data", "1MB");

  await t.step("a second path to it replaces the first", async () => {
    symlinkSync(usb, link);
    assert.match(await warningsOf(node, "vault", "add", "data", link), /same store/);
    assert.deepEqual(await places(), [[link, true]]);
    await fails(/would delete both/, "vault", "rm", "data", usb, "--drop", "--yes");
  });

  if (IS_SHORT) return;

  await t.step("after a move, the advice hands the contents over", async () => {
    renameSync(usb, moved);
    assert.match(
      await warningsOf(node, "vault", "add", "data", moved),
      /If it has moved, run lux9 vault rm data \S+link/,
    );
    await fails(/only copy/, "vault", "rm", "data", moved, "--drop", "--yes");
    await on("vault", "rm", "data", link);
    assert.deepEqual(await places(), [[moved, true]]);
  });

  await t.step("a true copy is a backup, until its path leads to the original", async () => {
    cpSync(moved, copy, { recursive: true });
    await on("vault", "add", "data", copy);
    assert.match(await on("status", "--wait", "--check"), /and backed up/);
    assert.equal((await rows())[1].claims, undefined);
    symlinkSync(moved, usb);
    swap(copy, usb);
    const { code, err } = await lux9("vault", "sync", "--home", node.home);
    assert.equal(code, 1);
    assert.match(err, /copy: It is the same store/);
    assert.match(await on("status", "--short"), /not backed up/);
    await fails(/would delete both/, "vault", "rm", "data", copy, "--drop", "--yes");
    await on("vault", "rm", "data", copy);
  });

  await t.step("another disk at its mount point gets no contents", async () => {
    await client.writeFile("/data/later", randomBytes(200_000));
    await on("vault", "sync");
    swap(moved, usb);
    await fails(/not the disk that has the evicted contents/, "vault", "sync");
    swap(moved, usb);
    await on("vault", "sync");
    assert.ok(photo.equals(await client.readFile("/data/photo")));
  });

  await t.step("the advice for a pin that is gone removes it", async () => {
    await on("volume", "pin", "/data/later");
    await client.remove("/data/later");
    await until(
      "status names the pin",
      async () => /volume pin \/data\/later --remove/.test(await on("status", "--short")),
    );
    await on("volume", "pin", "/data/later", "--remove");
  });

  await t.step("a second vault takes over from a lost one while a writer waits", async () => {
    await on("vault", "add", "data", `${usb}-second`);
    rmSync(moved, { recursive: true });
    const written = client.writeFile("/data/film", randomBytes(4e6));
    await until("eviction fails", async () => /cannot leave/.test(await node.read("/volumes.json")));
    assert.doesNotMatch(
      await on("volume", "cache", "data", "1MB", "--vault", `${usb}-second`),
      /cannot leave/,
    );
    await written;
    assert.ok(photo.equals(await client.readFile("/data/photo")));
  });
});

slow.test("two disks take turns at one mount point", async () => {
  await using node = await startNode();
  const { on, usb, key } = node;
  const drawer = `${usb}-drawer`;
  await node.write("/data/first", "text");
  await on("vault", "add", "data", usb, ...key);
  cpSync(usb, drawer, { recursive: true });
  await node.write("/data/second", "text");
  await on("vault", "sync");
  assert.match(await warningsOf(node, "vault", "check", drawer, ...key), /outdated/);

  // The first time, nothing tells the second disk from a vault that was rolled back.
  swap(usb, drawer);
  await warningsOf(node, "vault", "sync");
  assert.match(await on("status", "--short"), /old state.*lux9 vault check/s);
  await on("vault", "check", ...key);
  for (const name of ["third", "fourth"]) {
    swap(usb, drawer);
    await node.write(`/data/${name}`, "text");
    await on("status", "--wait", "--check");
  }
  assert.match(await on("vault", "check", ...key), /4 files/);
});
