/** A folder that is removed and added again. */
import assert from "node:assert/strict";
import { order, volumesOf } from "../../faces/client/control/mod.ts";
import { folders } from "../../services/folders/service.ts";
import { foldersOf } from "../../services/jobs/folders/folder_files.ts";
import { setUpFolder, setUpInOwnVolume } from "../../services/jobs/folders/set_up_folder.ts";
import { newVolumeNameOf } from "../../services/jobs/folders/volume_name.ts";
import { scriptedFrontEnd } from "../../services/jobs/testing/scripted_front_end.ts";
import { chooseBackup } from "../../services/jobs/vaults/earlier_backup.ts";
import { findSource, knownOf } from "../../services/jobs/vaults/find_source.ts";
import type { Line } from "../../services/overview/line.ts";
import type { FoundBackup } from "../../services/vaults/mod.ts";
import { FolderNode, numbered, SyncedFolder } from "./synced_folder.ts";

Deno.test("a folder that is added again", async (t) => {
  await using lab = await FolderNode.start();
  const { client, home } = lab.node;
  // It keeps the Worker running between the steps.
  await lab.folder().add();
  async function inOwnVolume(volume: string, files: Record<string, string>): Promise<SyncedFolder> {
    await order(client, ["volume", "create", volume], "/ctl");
    return lab.folder(files, `/vol/${volume}`);
  }

  await t.step("goes on where it was, also after a year", async () => {
    const f = await lab.folder({ mine: "1", gone: "2", moved: "3", theirs: "4", deleted: "5" }).add();
    await f.order("rm");
    const longAgo = new Date(Date.now() - 365 * 24 * 3600_000);
    for (const { name } of Deno.readDirSync(`${home}/folders`)) {
      Deno.utimeSync(`${home}/folders/${name}`, longAgo, longAgo);
    }
    // Each change of lux9.yaml deletes the indexes whose time is over.
    await lab.folder().add();
    f.write("mine", "new");
    Deno.removeSync(f.at("gone"));
    Deno.renameSync(f.at("moved"), f.at("here"));
    await f.put("theirs", "edit");
    await client.remove(`${f.path}/deleted`);
    await f.add();
    await f.has({ mine: "new", here: "3", theirs: "edit" });
  });

  await t.step("holds a large deletion", async () => {
    const f = await lab.folder(numbered(3)).add();
    await f.order("rm");
    for (const name of Object.keys(numbered(3))) Deno.removeSync(f.at(name));
    await f.add();
    assert.equal((await f.status()).state, "held");
    assert.deepEqual(await f.inTree(), numbered(3));
    await f.order("rm");
  });

  await t.step("keeps its path and direction, and leaves them to no other directory", async () => {
    const f = await lab.folder({ a: "1", b: "2" }, "/data/elsewhere").add("send-only");
    await f.order("rm");
    await setUpFolder(scriptedFrontEnd(), client, f.folder, { wait: true });
    const { path, direction } = await f.status();
    assert.deepEqual([path, direction], [f.path, "send-only"]);
    await f.order("rm");
    Deno.renameSync(f.folder, `${f.folder}.away`);
    f.write("other", "3");
    await setUpFolder(scriptedFrontEnd(), client, f.folder, { wait: true });
    assert.notEqual((await f.status()).path, f.path);
    await f.order("rm");
    await f.add();
    await f.has({ a: "1", b: "2", other: "3" });
  });

  await t.step("keeps its exclusions and its backup's volume, also under a new name", async () => {
    const f = await inOwnVolume("work", { kept: "1", "secret.env": "2" });
    const backup = { exclude: ["*.env"] };
    await lab.node.tree.services.get(folders).add({ folder: f.folder, path: f.path, backup });
    await f.order("wait");
    await f.order("rm");
    const source = findSource(scriptedFrontEnd(), f.folder, undefined, {}, await knownOf(client, f.folder));
    assert.deepEqual([source.volume, source.entry?.backup], ["work", backup]);
    await f.add();
    assert.deepEqual(await f.inTree(), { kept: "1" });
    await f.order("rm");
    const moved = new SyncedFolder(lab.node, `${f.folder}.moved`, f.path);
    Deno.renameSync(f.folder, moved.folder);
    await moved.add();
    assert.deepEqual(await moved.inTree(), { kept: "1" });
  });

  await t.step("is named in the offer of its volume, which is no alarm while it has all files", async () => {
    const f = await (await inOwnVolume("photos", { a: "1" })).add();
    await f.order("rm");
    const lineOf = async (): Promise<Line> =>
      (await lab.node.json("/overview.json")).lines.find((line: Line) => line.name === "photos");
    const left = await lineOf();
    assert.deepEqual([left.level, left.leftBy], ["ok", f.folder]);
    await f.put("later", "2");
    assert.equal((await lineOf()).level, "attention");

    const other = lab.folder({ tax: "3" });
    const refusing = scriptedFrontEnd(false);
    await setUpInOwnVolume(refusing, client, other.folder, { name: "photos", isChosen: false }, {});
    assert.ok(refusing.questions[0].includes(`came from the folder ${f.folder},`), refusing.questions[0]);
    assert.ok((await volumesOf(client)).some(({ name }) => name === "photos-2"));

    await setUpInOwnVolume(scriptedFrontEnd(true), client, f.folder, { name: "new", isChosen: false }, {});
    assert.equal((await foldersOf(client)).find(({ folder }) => folder === f.folder)?.path, f.path);
  });
});

Deno.test("a volume's name keeps the folder's words, and a backup is found by its earlier name too", () => {
  const names = ["Фото 2024", "Налоги 2024", "Müll", "Mu\u0308ll", "写真", "my notes", "…"];
  assert.deepEqual(
    names.map((name) => newVolumeNameOf(`/home/${name}`)),
    ["Foto-2024", "Nalogi-2024", "Mull", "Mull", "XieZhen", "my-notes", "folder"],
  );
  const chosen = (...all: string[]) =>
    chooseBackup(
      { backups: all.map((name) => ({ name }) as FoundBackup), unopened: 0 },
      { folder: "/home/Müll", vault: "/mnt" },
    ).name;
  assert.deepEqual([chosen("M-ll", "other"), chosen("M-ll", "Mull")], ["M-ll", "Mull"]);
});
