/** Hashes beat time stamps: edits that keep a file's size and time, and damage that leaves no trace at all. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { order } from "../../faces/client/control/mod.ts";
import { BaseIndex } from "../../services/folders/sync/bases/base_index.ts";
import { Disk } from "../../services/folders/sync/disk/disk.ts";
import { indexFilesIn } from "../../services/folders/sync/index_files.ts";
import { IS_SHORT } from "../support/form.ts";
import { assertBytes } from "../support/assert_bytes.ts";
import { flip } from "../support/flip.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { FolderNode, settle, type SyncedFolder } from "./synced_folder.ts";

const MIB = 1 << 20;
const PHOTO_BYTES = 2 * MIB + 500;
const TIME_SEC = 1e9;

/** Changes a byte in place and puts the time back, as a tag editor does. Returns the new contents. */
function retag(file: string): Buffer {
  flip(file, 100);
  fs.utimesSync(file, TIME_SEC, TIME_SEC);
  return fs.readFileSync(file);
}

/** Damages `d/a` as a failing disk does. No program can keep a ctime, so the folder's index is given the new one instead. */
async function rot(f: SyncedFolder): Promise<void> {
  await f.whilePaused(() => {
    retag(f.at("d/a"));
    using disk = new Disk(f.folder);
    const { id, stamp } = disk.find("d/a")!;
    // The indexes of running folders have a log, and are locked.
    for (const file of indexFilesIn(`${f.node.home}/folders`).filter((one) => !fs.existsSync(`${one}-wal`))) {
      using index = new BaseIndex(file);
      for (const path of index.pathsOf("folder", id)) {
        const base = index.get(path)!;
        index.set(path, { ...base, folder: { ...base.folder, stamp } });
      }
      index.commit();
    }
  });
}

/** All that this process, and so its node, has read. */
function bytesRead(): number {
  return Number(/^rchar: (\d+)/.exec(fs.readFileSync("/proc/self/io", "utf8"))![1]);
}

Deno.test("hashes beat time stamps", async (t) => {
  await using lab = await FolderNode.start();
  const { client } = lab.node;

  /** A synced folder with these contents in `d/a`. */
  async function withFile(bytes: Uint8Array, mode = "ordinary"): Promise<SyncedFolder> {
    const f = lab.folder();
    f.write("d/a", bytes);
    fs.utimesSync(f.at("d/a"), TIME_SEC, TIME_SEC);
    await order(client, ["add", f.folder, f.path, "both", mode], "/folders.ctl");
    await settle(f);
    return f;
  }

  async function bothHave(f: SyncedFolder, name: string, bytes: Uint8Array): Promise<void> {
    await settle(f);
    assertBytes(fs.readFileSync(f.at(name)), bytes, `${name} in the folder`);
    assertBytes(await client.readFile(`${f.path}/${name}`), bytes, `${name} in the tree`);
  }

  async function reportsDamage(f: SyncedFolder, name: string, verb = "wait"): Promise<string> {
    await f.order(verb);
    await until("the folder is at rest", async () => (await f.status()).state !== "syncing");
    const { state, failures, reason = "" } = await f.status();
    assert.deepEqual([state, failures], ["incomplete", 1]);
    assert.ok(reason.startsWith(`${name}: It is damaged`), reason);
    return reason;
  }

  for (const mode of ["ordinary", "thin"]) {
    await t.step(`${mode}: a retagged file is read again, whoever renames it`, async () => {
      const f = await withFile(randomBytes(PHOTO_BYTES), mode);
      let bytes = retag(f.at("d/a"));
      fs.renameSync(f.at("d/a"), f.at("d/b"));
      await bothHave(f, "d/b", bytes);

      const renames: [name: string, rename: () => unknown][] = [
        ["d/c", () => fs.renameSync(f.at("d/b"), f.at("d/c"))],
        ["moved/c", () => fs.renameSync(f.at("d"), f.at("moved"))],
        // The scan meets the new name first, and so follows the rename. Otherwise the edit would keep the old name.
        ["e", () => client.rename(`${f.path}/moved/c`, `${f.path}/e`)],
      ];
      let last = "d/b";
      for (const [name, rename] of renames) {
        await f.whilePaused(async () => {
          bytes = retag(f.at(last));
          await rename();
        });
        await bothHave(f, name, bytes);
        last = name;
      }
    });

    await t.step(
      `${mode}: no contents are read for a renamed directory, or for the tree's rename`,
      async () => {
        const size = 12 * MIB;
        const f = await withFile(randomBytes(size), mode);
        const before = bytesRead();
        fs.renameSync(f.at("d"), f.at("e"));
        await settle(f);
        await client.rename(`${f.path}/e`, `${f.path}/g`);
        await settle(f);
        await client.rename(`${f.path}/g/a`, `${f.path}/g/b`);
        await settle(f);
        const read = bytesRead() - before;
        assert.ok(fs.existsSync(f.at("g/b")));
        assert.ok(read < size / 2, `${read} bytes were read`);
      },
    );
  }

  await t.step("a new version takes no damaged block from the old one", async () => {
    const photo = randomBytes(PHOTO_BYTES);
    const sender = await withFile(photo);
    const f = await lab.folder({}, sender.path).add();
    await rot(f);
    fs.appendFileSync(sender.at("d/a"), "five stars");
    await settle(sender);
    await bothHave(f, "d/a", Buffer.concat([photo, Buffer.from("five stars")]));
  });

  await t.step("a new name is not linked to a damaged file", async () => {
    const photo = randomBytes(PHOTO_BYTES);
    const sender = await withFile(photo);
    const f = await lab.folder({}, sender.path).add();
    await rot(f);
    fs.linkSync(sender.at("d/a"), sender.at("d/b"));
    await settle(sender);
    await f.order("wait");
    assertBytes(fs.readFileSync(f.at("d/b")), photo);
    assertBytes(await client.readFile(`${f.path}/d/a`), photo);
    await reportsDamage(f, "d/a");
    await f.order("revert");
    await bothHave(f, "d/a", photo);
  });

  for (const size of [1000, PHOTO_BYTES]) {
    await t.step(`damage in ${size} bytes is remembered and not sent, until it is repaired`, async () => {
      const photo = randomBytes(size);
      const f = await withFile(photo);
      await rot(f);
      await client.setattr(`${f.path}/d/a`, { mode: 0o640 });
      assert.match(await reportsDamage(f, "d/a"), /lux9 folder revert .*lux9 folder confirm/);
      await f.whilePaused(() => {
        fs.chmodSync(f.at("d/a"), 0o600);
        fs.renameSync(f.at("d/a"), f.at("b"));
      });
      await reportsDamage(f, "b");
      assertBytes(await client.readFile(`${f.path}/b`), photo);
      await f.order("revert");
      await bothHave(f, "b", photo);
      assert.deepEqual(fs.readdirSync(f.folder).sort(), ["b", "d"]);
    });
  }

  await t.step("damage that a chmod hides before it is found is synced, with a notice", async () => {
    const f = await withFile(randomBytes(PHOTO_BYTES));
    await rot(f);
    fs.chmodSync(f.at("d/a"), 0o600);
    await bothHave(f, "d/a", fs.readFileSync(f.at("d/a")));
    assert.match((await f.whilePaused(() => {})).notice ?? "", /contents of d\/a changed.*lux9 restore/);
    await f.order("confirm");
    fs.appendFileSync(f.at("d/a"), "an ordinary edit");
    assert.equal((await f.order("wait")).notice, undefined);
  });

  await t.step("a repair keeps an edit of the damaged file as a conflict file", async () => {
    const photo = randomBytes(PHOTO_BYTES);
    const f = await withFile(photo);
    await rot(f);
    await client.setattr(`${f.path}/d/a`, { mode: 0o640 });
    await reportsDamage(f, "d/a");
    fs.appendFileSync(f.at("d/a"), "five stars");
    const edited = fs.readFileSync(f.at("d/a"));
    assert.match(await reportsDamage(f, "d/a"), /edited since/);
    await f.order("revert");
    await bothHave(f, "d/a", photo);
    await bothHave(f, `d/${fs.readdirSync(f.at("d")).find((name) => name.includes("conflict"))}`, edited);
  });

  if (IS_SHORT) return;

  await t.step("a thin file without a good copy stays reported, until the user accepts it", async () => {
    const f = await withFile(randomBytes(PHOTO_BYTES), "thin");
    await rot(f);
    const damaged = fs.readFileSync(f.at("d/a"));
    await assert.rejects(client.readFile(`${f.path}/d/a`));
    await reportsDamage(f, "d/a");
    assert.match(await reportsDamage(f, "d/a", "revert"), /no good copy/);
    await f.order("confirm");
    await bothHave(f, "d/a", damaged);
  });

  await t.step("damage that verify finds in a thin file fails status, and a vault repairs it", async () => {
    const attempt = (...words: string[]) => lux9(...words, "--home", lab.node.home);
    const photo = randomBytes(PHOTO_BYTES);
    const f = await withFile(photo, "thin");
    await ok("vault", "add", "data", `${lab.scratch}/usb`, "--home", lab.node.home);
    await rot(f);
    await f.whilePaused(async () => {
      assert.match((await attempt("volume", "verify", "data")).out, /lux9 folder revert/);
      fs.chmodSync(f.at("d/a"), 0o600);
    });
    await reportsDamage(f, "d/a");
    const { code, out } = await attempt("status", "--check");
    assert.match(out, /It is damaged/);
    assert.equal(code, 1);
    await f.order("revert");
    await bothHave(f, "d/a", photo);
  });
});
