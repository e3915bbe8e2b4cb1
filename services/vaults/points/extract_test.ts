import assert from "node:assert/strict";
import { readdirSync, renameSync, statSync } from "node:fs";
import { localSide } from "../../../9p/client/copy/local_side.ts";
import { CHUNK_MAX } from "../../../state/chunks/mod.ts";
import { assertBytes } from "../../../tests/support/assert_bytes.ts";
import { flip } from "../../../tests/support/flip.ts";
import { noise } from "../../../tests/support/noise.ts";
import { World } from "../exchange/testing/vaults.ts";
import { type Extracted, extractPoint } from "./extract.ts";
import { reading } from "./testing/points.ts";

Deno.test("a restore into a folder", async (t) => {
  await using world = new World();
  const alpha = await world.copy();
  const photo = noise(1_000_000, 1);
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

  await t.step(
    "gives the rest of a damaged file another name, and completes the folder after a repair",
    async () => {
      const folder = newFolder();
      const pack = world.files().find((path) => statSync(path).size >= photo.length / 2)!;
      flip(pack, 500_000);
      const { failures } = await extract(folder);
      assert.deepEqual(failures.map(({ path }) => path), ["/photo"]);
      assert.deepEqual(readdirSync(folder).sort(), ["db", "photo.lux9-damaged"]);
      const [first, last] = /The bytes (\d+)-(\d+) of 1000000 are lost/.exec(failures[0].reason)!.slice(1)
        .map(Number);
      assert.ok(last - first < CHUNK_MAX);
      assertBytes(Deno.readFileSync(`${folder}/photo.lux9-damaged`), photo.slice().fill(0, first, last + 1));
      Deno.writeTextFileSync(`${folder}/photo.lux9-damaged`, "mended");
      assert.match((await extract(folder)).failures[0].reason, /remove \S+photo.lux9-damaged/);
      assert.equal(Deno.readTextFileSync(`${folder}/photo.lux9-damaged`), "mended");
      flip(pack, 500_000);
      assert.deepEqual((await extract(folder)).failures, []);
      assert.deepEqual(Deno.readFileSync(`${folder}/photo`), photo);
    },
  );

  await t.step("does not take an unplugged disk for lost data", async () => {
    const { failures } = await extract(newFolder(), undefined, async (points) => {
      await points.vault.chunks();
      renameSync(world.folder, `${world.folder}-away`);
    });
    assert.match(failures[0].reason, /mount its disk/);
  });
});
