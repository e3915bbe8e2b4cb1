import assert from "node:assert/strict";
import { tempFolder } from "../policies/ruled_node.ts";
import { slow } from "../support/form.ts";
import { lux9, ok, run } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { filesIn, plain } from "./synced_folder.ts";

Deno.test("a folder catches up after a restart, and a volume from a backup does not take it back in time", async () => {
  using scratch = tempFolder();
  const [home, folder, backup] = ["home", "folder", "backup"].map((name) => `${scratch.path}/${name}`);
  const start = () => TestNode.start({ home, data: "volume" });
  for (const path of [home, folder]) Deno.mkdirSync(path);
  for (const name of ["edited", "removed"]) Deno.writeTextFileSync(`${folder}/${name}`, "old");
  {
    await using node = await start();
    await ok("folder", "add", folder, "/data/f", "--home", home);
    await node.stop();
  }
  await run("cp", "-a", `${home}/volumes/data`, backup);
  Deno.removeSync(`${folder}/removed`);
  for (const name of ["edited", "added"]) Deno.writeTextFileSync(`${folder}/${name}`, "new");
  {
    await using node = await start();
    await ok("folder", "scan", folder, "--home", home);
    assert.deepEqual((await ok("ls", "/data/f", "--home", home)).split(/\s+/).filter(Boolean), [
      "added",
      "edited",
    ]);
    Deno.renameSync(folder, `${folder}.away`);
    assert.match((await lux9("folder", "scan", folder, "--home", home)).err, /is its disk mounted/);
    assert.match(await ok("why", "/data/f", "--home", home), /is its disk mounted/);
    await ok("folder", "pause", folder, "--home", home);
    await node.stop();
    Deno.renameSync(`${folder}.away`, folder);
  }
  // The files keep their inodes, so the volume cannot tell that it is a copy.
  for (const name of ["log", "packs"]) Deno.removeSync(`${home}/volumes/data/${name}`, { recursive: true });
  await run("cp", "-a", `${backup}/.`, `${home}/volumes/data`);
  {
    // While the folder is paused, the volume's log grows past the position that the folder knows.
    await using node = await start();
    const filler = `${scratch.path}/filler`;
    Deno.mkdirSync(filler);
    for (let i = 0; i < 50; i++) Deno.writeTextFileSync(`${filler}/${i}`, "text");
    await ok("put", "-r", filler, "/data/filler", "--home", home);
    await node.stop();
  }
  await using _node = await start();
  await ok("folder", "resume", folder, "--home", home);
  assert.match((await lux9("folder", "scan", folder, "--home", home)).err, /from a backup/);
  assert.deepEqual(plain(filesIn(folder)), {
    added: "new",
    edited: "old",
    "edited.conflict": "new",
    removed: "old",
  });
});

slow.test("offline edits stay edits after the home and its folder have moved to another disk", async () => {
  using scratch = tempFolder();
  const disk = `${scratch.path}/disk`;
  const home = `${disk}/home`;
  const folder = `${disk}/folder`;
  for (const path of [home, folder]) Deno.mkdirSync(path, { recursive: true });
  for (const name of ["edited", "kept", "not copied"]) Deno.writeTextFileSync(`${folder}/${name}`, "old");
  {
    await using node = await TestNode.start({ home, data: "volume" });
    await ok("folder", "add", folder, "/data/f", "--home", home);
    await node.stop();
  }
  Deno.renameSync(disk, `${disk}.old`);
  await run("cp", "-a", `${disk}.old`, disk);
  Deno.writeTextFileSync(`${folder}/edited`, "new");
  Deno.removeSync(`${folder}/not copied`);
  await using _node = await TestNode.start({ home, data: "volume" });
  const { err } = await lux9("folder", "scan", folder, "--home", home);
  assert.deepEqual(filesIn(folder), { edited: "new", kept: "old", "not copied": "old" });
  assert.equal(await ok("cat", "/data/f/edited", "--home", home), "new");
  assert.match(err, /is a copy/);
});
