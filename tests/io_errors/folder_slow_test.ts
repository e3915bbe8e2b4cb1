/** A synced folder on a failing disk deletes nothing, leaks nothing, and catches up afterwards. */
import assert from "node:assert/strict";
import { NineError } from "../../os/mod.ts";
import { type Files, FolderNode, type SyncedFolder } from "../folders/synced_folder.ts";
import { until } from "../support/slowness.ts";
import { ERRORS, faultTest, forEachFault, pathsIn, tryFault, withFault } from "./inject.ts";

const BEFORE = { "dir/kept": "kept", "dir/edited": "old" };
const AFTER = { ...BEFORE, "dir/edited": "edited", "dir/new": "new" };

faultTest("a scan that meets an error", async (t) => {
  await using node = await FolderNode.start();
  async function editedFolder(): Promise<SyncedFolder> {
    const folder = await pausedFolder(node, BEFORE);
    folder.write("dir/edited", "edited");
    folder.write("dir/new", "new");
    return folder;
  }

  for (const below of ["", "/dir"]) {
    await forEachFault(t, `folder${below}`, ["open", "readdir", "stat", "read"], async (fault) => {
      const folder = await editedFolder();
      const paths = pathsIn(folder.folder + below);
      await withFault({ ...fault, paths }, async () => {
        assert.equal(await resume(folder), false);
        assert.deepEqual(await folder.inTree(), BEFORE);
      });
      await assertCatchesUp(folder, AFTER);
    });
  }

  await forEachFault(t, "one call at a time", ["open", "readdir", "stat", "read"], async (fault) => {
    for (let nth = 1;; nth++) {
      const folder = await editedFolder();
      const paths = pathsIn(folder.at("dir"));
      const { result: isSynced, hasFired } = await tryFault({ ...fault, paths, nth }, () => resume(folder));
      const files = await folder.inTree();
      if (isSynced) assert.deepEqual(files, AFTER, `call ${nth}`);
      assert.ok(Object.keys(BEFORE).every((path) => path in files), `call ${nth}`);
      await assertCatchesUp(folder, AFTER);
      if (!hasFired) return assert.ok(nth > 1);
    }
  });

  await forEachFault(t, "the home", ["pwrite"], async (fault) => {
    const folder = await editedFolder();
    const paths = ["folders", "volumes"].flatMap((name) => pathsIn(`${node.node.home}/${name}`));
    assert.equal(await withFault({ ...fault, paths }, () => resume(folder)), false);
    await assertCatchesUp(folder, AFTER);
  });
});

faultTest("a folder that cannot take the volume's changes", async (t) => {
  await using node = await FolderNode.start();
  await forEachFault(t, "the folder", ["fsync", "open", "readdir", "stat", "rename"], async (fault) => {
    const folder = await pausedFolder(node, BEFORE);
    await folder.put("dir/edited", "edited");
    await folder.put("dir/new", "new");
    const paths = pathsIn(folder.at("dir"));
    assert.equal(await withFault({ ...fault, paths }, () => resume(folder)), false);
    assert.deepEqual(await folder.inTree(), AFTER);
    await assertCatchesUp(folder, AFTER);
  });
});

faultTest("ignored files stay private if their rule is removed during an error", async (t) => {
  await using node = await FolderNode.start();
  for (const error of ERRORS) {
    await t.step(error, async () => {
      const folder = await pausedFolder(node, {
        ...BEFORE,
        ".lux9ignore": "secret\n",
        "dir/secret": "private",
      });
      await folder.put(".lux9ignore", "other\n");
      await withFault({ call: "readdir", error, paths: [folder.at("dir")] }, () => resume(folder));
      await folder.order("scan");
      assert.equal(folder.onDisk()[".lux9ignore"], "other\n");
      assert.deepEqual(await folder.inTree(), { ...BEFORE, ".lux9ignore": "other\n" });
    });
  }
});

async function pausedFolder(node: FolderNode, files: Files): Promise<SyncedFolder> {
  const folder = await node.folder(files).add();
  await folder.order("pause");
  return folder;
}

/** Resumes a folder, and waits for its first pass. Returns whether it claims to be in sync. */
async function resume(folder: SyncedFolder): Promise<boolean> {
  await folder.order("resume");
  return await isInSync(folder, "wait");
}

async function isInSync(folder: SyncedFolder, verb: string): Promise<boolean> {
  try {
    return (await folder.order(verb)).state === "synced";
  } catch (thrown) {
    if (thrown instanceof NineError) return false;
    throw thrown;
  }
}

async function assertCatchesUp(folder: SyncedFolder, files: Files): Promise<void> {
  await until("the folder is in sync", () => isInSync(folder, "scan"));
  await folder.has(files);
  await folder.order("rm");
}
