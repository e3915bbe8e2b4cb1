/** Symlinks at names that a synced folder needs for something else. */
import assert from "node:assert/strict";
import { until } from "../support/slowness.ts";
import { FolderNode, numbered } from "./synced_folder.ts";

Deno.test("symlinks in a synced folder", async (t) => {
  await using node = await FolderNode.start();

  for (const dir of ["", "app/"]) {
    await t.step(`a symlink at ${dir}.lux9ignore stops its directory until a file replaces it`, async () => {
      const rules = `${dir}.lux9ignore`;
      const shared = { [`${dir}.gitignore`]: ".env" };
      const f = node.folder({ ...shared, [`${dir}.env`]: "secret" });
      Deno.symlinkSync(".gitignore", f.at(rules));
      await f.add();
      const g = await node.folder({ [`${dir}.env`]: "another secret" }, f.path).add();
      assert.deepEqual(await f.inTree(), {});
      for (const one of [f, g]) assert.match((await one.order("scan")).reason!, /\.lux9ignore is a symlink/);

      Deno.removeSync(f.at(rules));
      f.write(rules, ".env");
      await until("the other folder has the files", () => `${dir}.gitignore` in g.onDisk());
      for (const one of [f, g]) assert.equal((await one.order("scan")).problems.count, 0);
      assert.deepEqual(await f.inTree(), { ...shared, [rules]: ".env" });
    });
  }

  await t.step("a directory that is renamed to a symlink's name is no large deletion", async () => {
    const f = node.folder(numbered(12, "lib/"));
    Deno.symlinkSync("lib", f.at("current"));
    await f.add();
    const g = await node.folder({}, f.path).add();
    await g.whilePaused(async () => {
      await f.whilePaused(() => {
        Deno.removeSync(f.at("current"));
        Deno.renameSync(f.at("lib"), f.at("current"));
      });
      await f.has(numbered(12, "current/"));
    });
    await g.has(numbered(12, "current/"));
  });
});
