/** A folder that other users cannot enter is closed to them in the tree too, and on the machine where it arrives. */
import assert from "node:assert/strict";
import { FolderNode } from "./synced_folder.ts";

Deno.test("a private folder stays private on its way, and no side with files is closed needlessly", async () => {
  await using lab = await FolderNode.start();
  const { client } = lab.node;
  Deno.chmodSync(lab.scratch, 0o755);
  const inTree = async (path) => (await client.stat(path)).mode & 0o777;
  const onDisk = ({ folder }) => Deno.statSync(folder).mode & 0o777;
  /** Syncs a new folder of that mode with the path, and ends that again. */
  async function sync(mode, files, path) {
    const folder = lab.folder(files, path);
    if (mode === "missing") Deno.removeSync(folder.folder);
    else Deno.chmodSync(folder.folder, mode);
    await folder.add();
    await folder.order("rm");
    return folder;
  }

  await sync(0o700, { monday: "secret" }, "/data/diary");
  assert.equal(await inTree("/data/diary"), 0o700);
  assert.equal(onDisk(await sync("missing", {}, "/data/diary")), 0o700);
  assert.equal(onDisk(await sync(0o755, {}, "/data/diary")), 0o700);
  assert.equal(onDisk(await sync(0o755, { own: "" }, "/data/diary")), 0o755);
  await client.mkdir("/data/diary/inner", 0o755);
  assert.equal(onDisk(await sync("missing", {}, "/data/diary/inner")), 0o700);

  assert.equal(onDisk(await sync(0o755, { index: "public" }, "/data/site")), 0o755);
  await sync(0o700, {}, "/data/site");
  assert.equal(await inTree("/data/site"), 0o755);
  await sync(0o700, { draft: "secret" }, "/data/site");
  assert.equal(await inTree("/data/site"), 0o700);

  Deno.chmodSync(lab.scratch, 0o700);
  assert.equal(onDisk(await sync(0o755, {}, "/data/below-home")), 0o755);
  assert.equal(await inTree("/data/below-home"), 0o700);
});
