/** Symlinks at names that a synced folder needs for something else. */
import assert from "node:assert/strict";
import { until } from "../slowness.ts";
import { FolderNode } from "./synced_folder.ts";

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
});
