import assert from "node:assert/strict";
import { call } from "../../../servers/volume/testing/fixture.ts";
import {
  packNote,
  UNFINISHED_XATTR,
  unfinishedName,
  versionTag,
} from "../../../state/store/unfinished_copies.ts";
import { type Copy, World } from "../exchange/testing/vaults.ts";
import { paperRecipient } from "../format/mod.ts";
import { incompleteFiles } from "./incomplete_files.ts";
import { filesOf, reading } from "./testing/points.ts";

/** Stores a copy as a backup folder does. */
async function writeUnfinished(copy: Copy, name: string, text: string): Promise<void> {
  const { server, root } = copy;
  const file = await Promise.try(() => server.walk(root, name, call)).catch(() => undefined);
  const attr = file && await server.getattr(file, undefined, call);
  const after = versionTag(attr && { size: attr.size, mtime: { sec: attr.mtimeSec, nsec: attr.mtimeNsec } });
  await copy.write(unfinishedName(name), text);
  const hidden = await server.walk(root, unfinishedName(name), call);
  await server.setxattr(hidden, UNFINISHED_XATTR, packNote({ name, after }), 0, call);
}

async function remove({ server, root }: Copy, name: string): Promise<void> {
  await server.remove(await server.walk(root, name, call), call);
}

/** The files of each point, as `name=text`. */
function contentsOfPoints(world: World): Promise<string[]> {
  return reading(world, (points, all) =>
    Array.fromAsync(all, async (point) => {
      const files = Array.from(
        await filesOf(points, point),
        ([path, bytes]) => `${path.slice(1)}=${new TextDecoder().decode(bytes)}`,
      );
      return [...point.isRemnant ? ["remnant:"] : [], ...files.sort()].join(" ");
    }));
}

Deno.test("a busy file's last complete version", async (t) => {
  await using world = new World();
  const alpha = await world.copy();
  alpha.store.retain({ everything: 0, hourly: 0, daily: 0 });
  const prune = async () =>
    alpha.update({
      checkpoints: "now",
      prunes: { paper: await paperRecipient(world.paperKey), shortens: true },
    });
  for (const name of ["disk", "other", "deleted"]) await alpha.write(name, "whole");
  await alpha.update();

  await t.step("stays in the volume, and the latest point has the unfinished copy", async () => {
    await remove(alpha, "deleted");
    for (const name of ["disk", "other", "new"]) await writeUnfinished(alpha, name, "torn");
    await alpha.update();
    assert.equal(await alpha.text("disk"), "whole");
    assert.equal((await contentsOfPoints(world)).at(-1), "disk=torn new=torn other=torn");
  });

  await t.step("outlasts its point, whose other files expire", async () => {
    for (let round = 0; round < 2; round++) {
      await prune();
      assert.deepEqual(await contentsOfPoints(world), [
        "remnant: disk=whole other=whole",
        "disk=torn new=torn other=torn",
      ]);
    }
  });

  await t.step("is named by a restore", () =>
    reading(world, async (points, all) => {
      const files = await incompleteFiles(points, all, all[1], await points.entries(all[1], [""]));
      assert.deepEqual(files.map(({ path, kind, earlier }) => [path, kind, earlier?.point.id]).sort(), [
        ["/disk", "unfinished", all[0].id],
        ["/new", "unfinished", undefined],
        ["/other", "unfinished", all[0].id],
      ]);
    }));

  await t.step(
    "expires once a newer one is stored, even if the unfinished copy was left behind",
    async () => {
      await alpha.write("other", "whole again");
      await remove(alpha, unfinishedName("new"));
      await prune();
      assert.deepEqual(await contentsOfPoints(world), ["remnant: disk=whole", "disk=torn other=whole again"]);
    },
  );

  await t.step("expires with its file", async () => {
    await remove(alpha, "disk");
    await prune();
    assert.deepEqual(await contentsOfPoints(world), ["other=whole again"]);
  });
});
