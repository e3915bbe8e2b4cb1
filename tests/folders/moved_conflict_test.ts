import assert from "node:assert/strict";
import { exists } from "../../os/mod.ts";
import { tempFolder } from "../policies/ruled_node.ts";
import { slow } from "../support/form.ts";
import { ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";
import { filesIn, plain } from "./synced_folder.ts";

Deno.test("a conflict file follows a renamed file in the folder, as it does in the volume", async () => {
  using scratch = tempFolder();
  const [a, b, folder] = ["a", "b", "folder"].map((name) => `${scratch.path}/${name}`);
  Deno.mkdirSync(a);
  const put = (home: string, text: string) => {
    Deno.writeTextFileSync(`${scratch.path}/text`, text);
    return ok("put", "--home", home, `${scratch.path}/text`, "/data/x.bin");
  };
  await using _first = await TestNode.start({ home: a, data: "volume" });
  await put(a, "0");
  await ok("volume", "clone", "--home", b, a, "data");
  await using _second = await TestNode.start({ home: b, data: "volume" });
  await put(a, "1");
  await put(b, "2");
  await ok("sync", "--home", a, b);
  await ok("folder", "add", "--home", a, folder, "/data");
  const { name } = [...Deno.readDirSync(folder)].find(({ name }) => name.includes(".conflict-"))!;

  Deno.renameSync(`${folder}/x.bin`, `${folder}/y.bin`);
  await until(
    "the conflict file has the new name",
    () => exists(`${folder}/${name.replace("x", "y")}`) && !exists(`${folder}/${name}`),
    20_000,
  );
});

slow.test("two folders that resolve a conflict differently keep both texts, wherever the files go", async () => {
  using scratch = tempFolder();
  const [a, b, here, there] = ["a", "b", "here", "there"].map((name) => `${scratch.path}/${name}`);
  const dirs = ["renamed", "moved", "parent", "both", "merged"];
  const write = (folder: string, text: string) => {
    for (const dir of dirs) {
      Deno.mkdirSync(`${folder}/${dir}`, { recursive: true });
      Deno.writeTextFileSync(`${folder}/${dir}/f.txt`, text);
    }
  };
  const scan = () =>
    Promise.all([ok("folder", "scan", "--home", a, here), ok("folder", "scan", "--home", b, there)]);
  const meet = async () => {
    await scan();
    await ok("sync", "--home", a, b);
    await scan();
  };
  Deno.mkdirSync(a);
  write(here, "base\n");
  await using _first = await TestNode.start({ home: a, data: "volume" });
  await ok("folder", "add", "--home", a, here, "/data");
  await ok("volume", "clone", "--home", b, a, "data");
  await using _second = await TestNode.start({ home: b, data: "volume" });
  await ok("folder", "add", "--home", b, there, "/data");
  write(here, "alpha\n");
  write(there, "beta\n");
  await meet();
  const before = filesIn(here);
  const conflicts = Object.keys(before).filter((path) => path.includes(".conflict-"));
  assert.equal(conflicts.length, dirs.length);

  // One scan finds all of these changes.
  await ok("folder", "pause", "--home", a, here);
  for (const path of conflicts) Deno.removeSync(`${here}/${path}`);
  Deno.renameSync(`${here}/renamed/f.txt`, `${here}/renamed/final.txt`);
  Deno.renameSync(`${here}/moved/f.txt`, `${here}/moved.txt`);
  Deno.renameSync(`${here}/parent`, `${here}/parent-final`);
  Deno.renameSync(`${here}/both/f.txt`, `${here}/both/final.txt`);
  Deno.writeTextFileSync(`${here}/merged/f.txt`, "alpha and beta\n");
  Deno.renameSync(`${here}/merged/f.txt`, `${here}/merged/final.txt`);
  const resolved = filesIn(here);
  await ok("folder", "resume", "--home", a, here);
  for (const path of conflicts) {
    if (path.startsWith("merged/")) Deno.removeSync(`${there}/${path}`);
    else Deno.renameSync(`${there}/${path}`, `${there}/${path.split(".conflict-")[0]}`);
  }
  await scan();
  assert.deepEqual(filesIn(here), resolved);

  Deno.renameSync(`${there}/both/f.txt`, `${there}/both/final.txt`);
  await meet();
  // The second sync carries each replica's answer to the other's choice.
  await meet();
  const chosenThere = (path: string) => before[path.startsWith("merged/") ? "merged/f.txt" : conflicts[0]];
  const after = plain(filesIn(here));
  assert.deepEqual(plain(filesIn(there)), after);
  for (const path of Object.keys(resolved)) {
    assert.deepEqual(
      [after[path], after[`${path}.conflict`]].sort(),
      [resolved[path], chosenThere(path)].sort(),
      path,
    );
  }
});
