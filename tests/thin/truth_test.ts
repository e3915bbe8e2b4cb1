/** The commands of one node tell the truth about a thin folder. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { IS_SHORT } from "../support/form.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";

const PHOTO_BYTES = 2_000_000;

Deno.test("commands tell the truth about a thin folder", (t) =>
  inFolder(async (top) => {
    await using node = await TestNode.start({ data: "volume" });
    const attempt = (...words: string[]) => lux9(...words, "--home", node.home);
    const run = (...words: string[]) => ok(...words, "--home", node.home);
    const json = async (...words: string[]) => JSON.parse((await attempt(...words, "--json")).out);
    const photos = `${top}/photos`;
    const moved = `${top}/moved`;
    const write = (name: string) => Deno.writeFileSync(`${photos}/${name}`, randomBytes(PHOTO_BYTES));
    const isInVolume = async (file: string, path: string) => {
      await run("get", path, `${top}/got`);
      return readFileSync(file).equals(readFileSync(`${top}/got`));
    };
    Deno.mkdirSync(photos);
    for (const name of ["a.jpg", "b.jpg"]) write(name);
    await run("snapshot", "create", "data", "empty");

    await t.step("snapshots get a warning", async () => {
      assert.match(
        (await attempt("folder", "add", photos, "/data", "--thin")).err,
        /has 1 snapshot.*only in the thin folder/,
      );
      assert.match((await attempt("snapshot", "create", "data", "monday")).err, /only in the thin folder/);
    });

    await t.step("the folder's bytes do not count as stored", async () => {
      const [usage] = await json("du");
      const { contentBytes, folderBytes, retention } = await json("volume", "info", "data");
      assert.deepEqual([usage.inFolders, folderBytes], [2 * PHOTO_BYTES, 2 * PHOTO_BYTES]);
      assert.ok(usage.current < 100_000 && contentBytes < 100_000 && retention.bytesMax > 0);
    });

    await t.step("an overwritten version is marked, and replaces no good file", async () => {
      write("a.jpg");
      write("new");
      Deno.renameSync(`${photos}/new`, `${photos}/b.jpg`);
      await run("folder", "scan", photos);
      assert.match(await run("history", "/data/a.jpg"), /^[^(]*\n.*\(not kept on this node\)\n$/);
      for (
        const words of [
          ["restore", "/data/a.jpg"],
          ["snapshot", "restore", "data", "monday"],
          ["snapshot", "restore", "data", "monday", "b.jpg"],
        ]
      ) {
        assert.match((await attempt(...words)).err, /Nothing was restored/);
      }
      assert.ok(await isInVolume(`${photos}/a.jpg`, "/data/a.jpg"));
      assert.match(await run("volume", "verify", "data"), /earlier versions, which is normal.*\nNo problems/);
    });

    if (IS_SHORT) return;

    await t.step("a revert leaves a file in place whose old version nobody has", async () => {
      // The node may still have the version that was just read in its memory.
      write("a.jpg");
      await run("folder", "scan", photos);
      await run("folder", "add", photos, "--receive-only");
      const original = readFileSync(`${photos}/a.jpg`);
      Deno.writeTextFileSync(`${photos}/a.jpg`, "edited");
      await attempt("folder", "scan", photos);
      assert.match((await attempt("folder", "revert", photos)).err, /a\.jpg: .*no copy of these contents/);
      assert.equal(Deno.readTextFileSync(`${photos}/a.jpg`), "edited");
      Deno.writeFileSync(`${photos}/a.jpg`, original);
      await run("folder", "add", photos, "--no-receive-only");
    });

    await t.step("the advice for a moved folder works", async () => {
      Deno.renameSync(photos, moved);
      assert.match(
        (await attempt("folder", "scan", photos)).err,
        /--force && lux9 folder add NEW \/data --thin/,
      );
      assert.match((await attempt("folder", "rm", photos)).err, /is not there.*--force/);
      assert.match(await run("folder", "rm", photos, "--force"), /has no copy of its files/);
      assert.match((await attempt("advise")).out, /no longer synced[^]*folder add FOLDER \/data --thin/);
      await run("folder", "add", moved, "/data", "--thin");
      assert.doesNotMatch((await attempt("advise")).out, /no longer synced/);
    });

    await t.step("folder rm takes the files back", async () => {
      assert.match(await run("folder", "rm", moved), /It and the volume keep their files/);
      Deno.renameSync(moved, photos);
      assert.ok(await isInVolume(`${photos}/b.jpg`, "/data/b.jpg"));
    });

    await t.step("a folder that has left lux9.yaml is reported until it is given up", async () => {
      await run("folder", "add", photos, "/data", "--thin");
      Deno.writeTextFileSync(`${node.home}/lux9.yaml`, "");
      assert.match(await run("apply"), /warning: the volume data has its large files only in/);
      assert.match((await attempt("status", "--short")).out, /no longer synced/);
      Deno.removeSync(photos, { recursive: true });
      assert.match(await run("folder", "rm", photos, "--forget"), /has given up/);
      assert.equal((await json("volume", "info", "data")).folderBytes, undefined);
    });
  }));
