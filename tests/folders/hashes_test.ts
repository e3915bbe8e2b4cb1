/** Hashes beat time stamps: edits that keep a file's size and time, and damage that leaves no trace at all. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { order } from "../../faces/client/control/mod.ts";
import { BaseIndex } from "../../services/folders/sync/bases/base_index.ts";
import { Disk } from "../../services/folders/sync/disk/disk.ts";
import { indexFilesIn } from "../../services/folders/sync/index_files.ts";
import { assertBytes } from "../support/assert_bytes.ts";
import { flip } from "../support/flip.ts";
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
  });
});
