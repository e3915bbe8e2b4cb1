/** Folders that are moved, restored or replaced, and directories that leave a folder. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { order } from "../../faces/client/control/mod.ts";
import { mustRun } from "../interop/command.ts";
import { FolderNode, SyncedFolder } from "./synced_folder.ts";

const FILES = { edited: "1", deleted: "2", mine: "3", gone: "4", "d/a": "5", "d/b": "6" };
const AFTER = { edited: "theirs", mine: "edit", "d/a": "5", "d/b": "6" };

Deno.test("a folder is recognised", async (t) => {
  await using lab = await FolderNode.start();
  const sh = (script: string, ...words: string[]) => mustRun("sh", ["-ec", script, "sh", ...words]);
  async function changeBoth(f: SyncedFolder): Promise<void> {
    await f.put("edited", "theirs");
    await lab.node.client.remove(`${f.path}/deleted`);
    f.write("mine", "edit");
    Deno.removeSync(f.at("gone"));
  }
  /** Changes the index of the folder that was paused last. */
  function changeIndex(sql: string): void {
    const dir = `${lab.node.home}/folders`;
    const names = Array.from(Deno.readDirSync(dir), ({ name }) => name);
    using db = new DatabaseSync(
      `${dir}/${names.find((name) => name.endsWith(".sqlite") && !names.includes(`${name}-wal`))}`,
    );
    db.exec(sql);
  }

  for (
    const steps of ["move change rm add", "rm move change add", "move change add rm", "copy change rm add"]
  ) {
    await t.step(`it goes on where it was after: ${steps}`, async () => {
      const f = await lab.folder(FILES).add();
      const g = new SyncedFolder(lab.node, `${f.folder}.moved`, f.path);
      const acts: Record<string, () => unknown> = {
        move: () => Deno.renameSync(f.folder, g.folder),
        copy: () => f.whilePaused(() => sh('cp -a "$1" "$2"; rm -r "$1"', f.folder, g.folder)),
        change: () => changeBoth(g),
        rm: () => f.order("rm"),
        add: () => g.add(),
      };
      for (const step of steps.split(" ")) await acts[step]();
      await g.has(steps.startsWith("copy") ? { ...AFTER, gone: "4" } : AFTER);
      if (steps.startsWith("copy")) assert.match((await g.order("wait")).notice!, /brought back.*: gone$/);
    });
  }

  await t.step("a copy beside a removed folder deletes nothing", async () => {
    const f = await lab.folder(FILES).add();
    // History can miss a file that lives for less than two seconds.
    await order(lab.node.client, ["snapshot", "create", "data", "before"], "/ctl");
    await f.order("rm");
    await lab.node.client.remove(`${f.path}/deleted`);
    Deno.removeSync(f.at("gone"));
    await sh('cp -a "$1" "$1.copy"', f.folder);
    const again = await new SyncedFolder(lab.node, `${f.folder}.copy`, f.path).add();
    assert.deepEqual(again.onDisk(), FILES);
    assert.match((await again.status()).reason!, /are not sent: deleted\. /);
    await again.order("confirm");
    await again.has(FILES);
  });

  await t.step("a backup in its place takes nothing back in time", async () => {
    const f = await lab.folder(FILES).add();
    await sh('cp -a "$1" "$1.backup"', f.folder);
    for (const name of ["mine", "new"]) f.write(name, "7");
    await f.order("wait");
    await f.whilePaused(() => sh('rm -r "$1"; cp -a "$1.backup" "$1"', f.folder));
    await f.has({ ...FILES, mine: "7", "mine.conflict": "3", new: "7" });
  });

  await t.step("another directory that shares one file is not accepted", async () => {
    const f = await lab.folder(FILES).add();
    const script = 'mv "$1" "$1.away"; mkdir "$1"; cp -a "$1.away/mine" "$1"; touch "$1/private"';
    assert.equal((await f.whilePaused(() => sh(script, f.folder))).state, "missing");
    assert.deepEqual(await f.inTree(), FILES);
  });

  for (
    const [name, sql] of [
      ["another time of birth", "UPDATE meta SET value = value || '1' WHERE key = 'folder'"],
      [
        "the index of the third release",
        "DELETE FROM meta WHERE key NOT IN ('folder', 'tree', 'position', 'confirmed')",
      ],
    ]
  ) {
    await t.step(`it goes on with ${name}`, async () => {
      const f = await lab.folder(FILES).add();
      await f.whilePaused(() => (changeIndex(sql), changeBoth(f)));
      await f.has(AFTER);
    });
  }

  await t.step("an ignored log that the third release left in the volume is set aside", async () => {
    const files = { ".lux9ignore": "*-wal", db: "SQLite format 3\0" };
    const f = await lab.folder(files).add();
    await f.whilePaused(async () => {
      changeIndex("DELETE FROM meta WHERE key = 'journals'");
      await f.put("db-wal", "\x37\x7f\x06");
      await lab.node.client.setattr(`${f.path}/db-wal`, { mtime: { sec: 1e9, nsec: 0 } });
    });
    await f.has({ ...files, "db-wal.conflict": "\x37\x7f\x06" });
  });

  await t.step(
    "directories that are ignored or moved out lose their watches, and renamed ones do not",
    async () => {
      const watches = async () =>
        Number(await sh("cat /proc/$1/fdinfo/* 2>/dev/null | grep -c '^inotify'", String(Deno.pid)));
      const f = await lab.folder({ "ignored/d/a": "", "out/d/a": "", "renamed/d/a": "" }).add();
      const before = await watches();
      await sh('cd "$1"; mv out "$1.out"; mv renamed new; echo ignored >.lux9ignore', f.folder);
      await f.order("wait");
      assert.equal(before - await watches(), 4);
      f.write("new/d/a", "seen");
      await f.order("wait");
      assert.equal((await f.inTree())["new/d/a"], "seen");
    },
  );
});
