import assert from "node:assert/strict";
import { readdirSync, renameSync, statSync } from "node:fs";
import { localSide } from "../../../9p/client/copy/local_side.ts";
import { flip } from "../../../tests/support/flip.ts";
import { noise } from "../../../tests/support/noise.ts";
import { World } from "../exchange/testing/vaults.ts";
import { type Extracted, extractPoint } from "./extract.ts";
import { reading } from "./testing/points.ts";

Deno.test("a restore into a folder", async (t) => {
  await using world = new World();
  const alpha = await world.copy();
  const photo = noise(200_000, 1);
  await alpha.write("db", "stored");
  await alpha.update();
  await alpha.write("photo", photo);
  await alpha.update();
  const newFolder = () => Deno.makeTempDirSync({ dir: world.root });
  const extract = (
    folder: string,
    onProgress = () => {},
    before = async (_points) => {},
  ): Promise<Extracted> =>
    reading(world, async (points, all) => {
      const entries = await points.entries(all.at(-1)!, [""]);
      await before(points);
      return await extractPoint(points, entries, {
        side: localSide(),
        folder,
        trust: { isForeign: false, hasRights: true, hasOtherWriters: false },
        signal: new AbortController().signal,
        onProgress,
      });
    });

  await t.step(
    "writes nothing beside a file that differs, or beside another database's journal",
    async () => {
      for (const [name, text] of [["db", "edited"], ["db", "stored and more"], ["db-wal", "commits"]]) {
        const folder = newFolder();
        Deno.writeTextFileSync(`${folder}/${name}`, text);
        await assert.rejects(extract(folder), /nothing was written/);
        assert.deepEqual(readdirSync(folder), [name]);
        assert.equal(Deno.readTextFileSync(`${folder}/${name}`), text);
      }
    },
  );

  await t.step("does not replace a file that appears meanwhile", async () => {
    const folder = newFolder();
    let isMade = false;
    const { failures } = await extract(folder, () => {
      if (!isMade) Deno.writeTextFileSync(`${folder}/photo`, "mine");
      isMade = true;
    });
    assert.deepEqual(failures.map(({ path }) => path), ["/photo"]);
    assert.equal(Deno.readTextFileSync(`${folder}/photo`), "mine");
  });

  await t.step("leaves no part of a damaged file, and completes the folder after a repair", async () => {
    const folder = newFolder();
    const pack = world.files().find((path) => statSync(path).size >= photo.length)!;
    flip(pack, 1000);
    assert.deepEqual((await extract(folder)).failures.map(({ path }) => path), ["/photo"]);
    assert.deepEqual(readdirSync(folder), ["db"]);
    flip(pack, 1000);
    assert.deepEqual((await extract(folder)).failures, []);
    assert.deepEqual(Deno.readFileSync(`${folder}/photo`), photo);
  });

  await t.step("does not take an unplugged disk for lost data", async () => {
    const { failures } = await extract(newFolder(), undefined, async (points) => {
      await points.vault.chunks();
      renameSync(world.folder, `${world.folder}-away`);
    });
    assert.match(failures[0].reason, /mount its disk/);
  });
});
