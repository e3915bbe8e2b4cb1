/** A node whose home is on a small disk: as a person fills it, finds out why, and frees it. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { Errno } from "../../../9p/mod.ts";
import { Journal, newSession } from "../../../faces/mcp/mod.ts";
import { roomAt } from "../../../state/disk/mod.ts";
import { slow } from "../../support/form.ts";
import { until } from "../../support/slowness.ts";
import { lux9, run } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { MOUNTS } from "../../support/privileges.ts";
import { skipUnless } from "../../support/skip.ts";
import { LAUNCHER } from "../../../os/mod.ts";

const MIB = 1024 * 1024;

Deno.test("a full disk: status says so, du shows why, purge frees it, and local folders leave the reserve", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  const home = await Deno.makeTempDir();
  const files = await Deno.makeTempDir();
  await run("mount", "-t", "tmpfs", "-o", `size=${32 * MIB},mode=700`, "lux9-scenario", home);
  try {
    const yaml = "retention: {daily: 90}\nlocal: [{volume: data, folders: [target]}]\n";
    await using _node = await TestNode.start({ home, yaml, data: "volume" });
    const command = (...words: string[]) => lux9(...words, "--home", home);
    const large = join(files, "large");
    await Deno.writeFile(large, randomBytes(20 * MIB));
    const doc = join(files, "doc");
    await Deno.writeTextFile(doc, "old");
    await command("put", doc, "/data/doc");
    await Deno.writeTextFile(doc, "new");
    assert.equal((await command("put", large, "/data/large")).code, 0);
    // A file that is removed at once may leave no version.
    await until(
      "the file is in history",
      async () => /21\.0 MB/.test((await command("history", "/data/large")).out),
    );
    await command("rm", "/data/large");
    assert.match((await command("put", large, "/data/doc")).err, /No space left.*"\/data\/doc" is unchanged/);

    // The same as a failed upload does.
    const part = `/data/.lux9-part-${"0".repeat(24)}`;
    await Deno.writeFile(large, randomBytes(20 * MIB));
    assert.match((await command("put", large, part)).err, /No space left/);
    await until("the part's room is free", () => roomAt(home).free > 5 * MIB);

    await command("mkdir", "/data/target");
    assert.match(
      (await command("put", large, "/data/target/local")).err,
      /^lux9: \/data\/target\/local: .*No space left.*volume purge/ms,
    );
    {
      using journal = new Journal(home);
      const backup = { bytes: new Uint8Array(10 * MIB), mode: 0o644, owner: "ann", group: "ann", xattrs: {} };
      const change = { path: "/data/doc", before: "other", after: "absent" } as const;
      const begin = () => journal.begin(newSession({ user: "ann", client: "test" }), change, backup);
      assert.throws(begin, { errno: Errno.ENOSPC });
    }
    const { available, reserve } = roomAt(home);
    assert.ok(available > reserve * 0.75, `${available} bytes are left`);
    await Deno.writeFile(join(home, "other"), new Uint8Array(available)).catch(() => {});
    new Journal(home)[Symbol.dispose]();

    assert.match((await command("status")).out, /disk full: .*lux9 volume purge PATH/);
    assert.match((await command("put", doc, "/data/doc")).err, /is unchanged/);
    assert.equal((await command("cat", "/data/doc")).out, "old");
    assert.match((await command("volume", "create", "more")).err, /is full/);
    assert.match((await command("du")).out, /^ +0 B +21\.0 MB +0 B +\/data\/large \(removed\)$/m);
    const asked = await command("volume", "purge", "/data/large");
    assert.deepEqual(
      [asked.code, /last contents of 1 version .*--yes/.test(asked.err)],
      [2, true],
      asked.err,
    );
    const purged = await command("volume", "purge", "/data/large", "--yes");
    assert.match(purged.out, /21\.0 MB erased\nPurge cannot reach:/, purged.err);
    await until("there is room", async () => !(await command("status")).out.includes("disk full"));
    assert.equal((await command("volume", "create", "more")).code, 0);
    assert.match((await command("volume", "purge", "/data/typo")).err, /is not in the volume data/);

    const set = await command("volume", "retention", "data", "--size", "2MB", "--json");
    assert.deepEqual(JSON.parse(set.out), { everything: 2, hourly: 14, daily: 90, bytesMax: 2_000_000 });
    assert.match(
      await Deno.readTextFile(join(home, "lux9.yaml")),
      /{volume: data, retention: {bytesMax: 2000000}}/,
    );
    assert.match(
      (await command("volume", "retention", "data", "--daily", "soon")).err,
      /"daily=soon" is no limit/,
    );
  } finally {
    await run("umount", "-l", home);
    for (const folder of [home, files]) await Deno.remove(folder, { recursive: true });
  }
});

slow.test("a pipe that outgrows the disk leaves the file as it was", async (t) => {
  if (!skipUnless(t.name, MOUNTS)) return;
  const home = await Deno.makeTempDir();
  await run("mount", "-t", "tmpfs", "-o", `size=${32 * MIB},mode=700`, "lux9-scenario", home);
  try {
    await using _node = await TestNode.start({ home, data: "volume" });
    const put = (source: string) =>
      run("sh", "-c", `${source} | "$0" put - /data/doc --home "$1"`, LAUNCHER, home);
    await put("seq 100000");
    await assert.rejects(put("head -c 40M /dev/urandom"));
    assert.ok((await lux9("cat", "/data/doc", "--home", home)).out.endsWith("99999\n100000\n"));
  } finally {
    await run("umount", "-l", home);
    await Deno.remove(home, { recursive: true });
  }
});
