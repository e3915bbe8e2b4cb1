import assert from "node:assert/strict";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { hasFiles } from "./has_files.ts";

Deno.test("a folder is empty if it is missing, or has only directories and lost+found", () =>
  inFolder(async (folder) => {
    assert.ok(!await hasFiles(`${folder}/missing`));
    for (const dir of ["a/b", "c", "lost+found"]) await Deno.mkdir(`${folder}/${dir}`, { recursive: true });
    await Deno.writeTextFile(`${folder}/lost+found/#12`, "");
    assert.ok(!await hasFiles(folder));
    for (const path of ["a/b/.hidden", "c/lost+found"]) {
      await Deno.writeTextFile(`${folder}/${path}`, "");
      assert.ok(await hasFiles(folder), path);
      await Deno.remove(`${folder}/${path}`);
    }
    await Deno.symlink("c", `${folder}/link`);
    assert.ok(await hasFiles(folder));
  }));

Deno.test("a folder that cannot be listed is not taken for empty", () =>
  inFolder(async (folder) => {
    await Deno.symlink("loop", `${folder}/loop`);
    assert.ok(await hasFiles(`${folder}/loop`));
  }));
