import assert from "node:assert/strict";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { SourceMarks } from "./source_marks.ts";

function marksAt(path, { mounts = [], folders = [], volumeId = "first" } = {}, isDirectory = true) {
  const host = {
    home: "/home",
    config: () => ({ mounts }),
    folders: () => folders,
    volumeId: () => volumeId,
  };
  return new SourceMarks(host).at(path, isDirectory);
}

Deno.test("a share link's mark changes when another volume or directory feeds its path, and only then", async () => {
  const bound = (bind) => ({ mounts: [{ at: "/pub", bind }] });
  const before = await marksAt("/pub/a", bound("/vol/v/x"));
  assert.match(before.join(), /^[0-9a-f]{32}$/);
  assert.deepEqual(await marksAt("/vol/renamed/x/a"), before);
  assert.notDeepEqual(await marksAt("/pub/a", bound("/vol/v/y")), before);
  assert.notDeepEqual(await marksAt("/pub/a", { ...bound("/vol/v/x"), volumeId: "second" }), before);
});

Deno.test("the mark of a synced directory changes when another one takes its name on the disk", () =>
  inFolder(async (folder) => {
    const marks = (direction) => marksAt("/vol/v/d", { folders: [{ folder, path: "/vol/v", direction }] });
    await Deno.mkdir(`${folder}/d`);
    const before = await marks("both");
    const received = await marks("receive-only");
    await Deno.writeTextFile(`${folder}/d/file`, "");
    assert.deepEqual(await marks("both"), before);
    await Deno.rename(`${folder}/d`, `${folder}/old`);
    await Deno.mkdir(`${folder}/d`);
    if ((await Deno.stat(folder)).birthtime) assert.notDeepEqual(await marks("both"), before);
    assert.deepEqual(await marks("receive-only"), received);
  }));
