import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { localSide } from "../../../../9p/client/copy/local_side.ts";
import { assertBytes } from "../../../../tests/support/assert_bytes.ts";
import { flip } from "../../../../tests/support/flip.ts";
import { noise } from "../../../../tests/support/noise.ts";
import { unpackEntry } from "../../archive/entry.ts";
import { World } from "../../exchange/testing/vaults.ts";
import { EntryTable } from "../entry_table.ts";
import { extractPoint } from "../extract.ts";
import { contentsOf } from "../file_contents.ts";
import { partName } from "../part_name.ts";
import { reading } from "../testing/points.ts";

Deno.test("a restore pack by pack", async (t) => {
  await using world = new World();
  const alpha = await world.copy();
  const sparse = new Uint8Array(3_000_000);
  sparse.set(noise(200_000, 1), 1_000_000);
  const files = new Map([["empty", new Uint8Array()], ["film", noise(9_000_000, 2)], ["sparse", sparse]]);
  for (let i = 0; i < 30; i++) files.set(`photo-${i}`, noise(90_000, 10 + i));
  files.set("twin", files.get("photo-3")!);
  for (const [name, bytes] of files) await alpha.write(name, bytes);
  await alpha.update();

  const newFolder = () => Deno.makeTempDirSync({ dir: world.root });
  let fetched: string[] = [];
  const connect = world.connect;
  world.connect = () => {
    const store = connect();
    const get = store.get.bind(store);
    return Object.assign(store, { get: (name) => (fetched.push(name), get(name)) });
  };
  const extract = (folder: string, options = {}, isOnDisk = false) =>
    reading(world, async (points, all) => {
      let entries = await points.entries(all.at(-1)!, [""]);
      using table = new EntryTable(newFolder());
      for (const [path, entry] of entries) table.set(path, entry);
      if (isOnDisk) entries = table;
      fetched = [];
      return await extractPoint(points, entries, {
        side: localSide(),
        folder,
        trust: { isForeign: false, hasRights: true, hasOtherWriters: false },
        signal: new AbortController().signal,
        onProgress() {},
        ...options,
      });
    });
  function assertHasAll(folder: string, but: string[] = []): void {
    const names = [...files.keys()].filter((name) => !but.includes(name));
    const damaged = but.map((name) => `${name}.lux9-damaged`);
    // A file of one chunk has no rest.
    assert.deepEqual(readdirSync(folder).filter((name) => !damaged.includes(name)).sort(), names.sort());
    for (const name of names) assertBytes(readFileSync(`${folder}/${name}`), files.get(name)!);
  }

  await t.step("fetches each object once, and keeps holes", async () => {
    const folder = newFolder();
    assert.deepEqual((await extract(folder)).failures, []);
    assertHasAll(folder);
    assert.deepEqual(fetched, [...new Set(fetched)]);
    assert.ok(statSync(`${folder}/sparse`).blocks * 512 < 1_000_000);
  });

  await t.step("works in rounds that are smaller than a file, from entries on the disk", async () => {
    const folder = newFolder();
    const { failures, files: count } = await extract(folder, { roundMax: 7 }, true);
    assert.deepEqual([failures, count], [[], files.size]);
    assertHasAll(folder);
  });

  await t.step("goes on after an interruption, and trusts no byte of a part", async () => {
    const folder = newFolder();
    const stop = new AbortController();
    await assert.rejects(
      extract(folder, { signal: stop.signal, onProgress: (bytes) => bytes > 5e6 && stop.abort() }),
    );
    const film = partName(`${folder}/film`);
    Deno.writeFileSync(film, files.get("film")!, { mode: 0o600 });
    flip(film, 8_999_999);
    Deno.writeFileSync(partName(`${folder}/sparse`), noise(4_000_000, 3), { mode: 0o600 });
    for (const name of ["sparse", "film"]) {
      if (readdirSync(folder).includes(name)) Deno.removeSync(`${folder}/${name}`);
    }
    assert.deepEqual((await extract(folder)).failures, []);
    assertHasAll(folder);
    const resumed = fetched.length;
    await extract(newFolder());
    assert.ok(resumed < fetched.length, `${resumed} of ${fetched.length} objects`);
  });

  await t.step("writes through no link that has the name of a part", async () => {
    const folder = newFolder();
    const victim = `${newFolder()}/victim`;
    Deno.writeTextFileSync(victim, "mine", { mode: 0o600 });
    Deno.symlinkSync(victim, partName(`${folder}/film`));
    Deno.linkSync(victim, partName(`${folder}/photo-1`));
    assert.deepEqual((await extract(folder)).failures, []);
    assertHasAll(folder);
    assert.equal(Deno.readTextFileSync(victim), "mine");
  });

  await t.step("writes through no link that takes the place of its folder", async () => {
    const folder = newFolder();
    const elsewhere = newFolder();
    const { failures } = await extract(folder, {
      onProgress() {
        if (Deno.lstatSync(folder).isSymlink) return;
        Deno.renameSync(folder, `${folder}-moved`);
        Deno.symlinkSync(elsewhere, folder);
      },
    });
    assert.match(failures[0].reason, /ENOTDIR/);
    assert.deepEqual(readdirSync(elsewhere), []);
  });

  await t.step("loses one file to one bad bit, as do the other readers", async () => {
    const { name, offset } = await reading(world, async (points, all) => {
      const entry = unpackEntry((await points.entries(all.at(-1)!, ["/photo-20"])).get("/photo-20")!);
      const asked: Uint8Array[] = [];
      const chunk = points.chunk.bind(points);
      points.chunk = (id) => (asked.push(id.slice()), chunk(id));
      await contentsOf(points, entry).read(new Uint8Array(1));
      const [{ pack, offset }] = (await points.vault.chunks()).placesOf(asked.at(-1)!);
      return { name: pack.name, offset };
    });
    flip(world.files().find((path) => path.endsWith(name))!, offset + 100);

    const folder = newFolder();
    assert.deepEqual((await extract(folder)).failures.map(({ path }) => path), ["/photo-20"]);
    assertHasAll(folder, ["photo-20"]);

    const remote = newFolder();
    await extract(remote, { side: { ...localSide(), isRemote: true } });
    assertHasAll(remote, ["photo-20"]);

    const restored = await world.copy((await world.restore()).folder);
    await assert.rejects(restored.read("photo-20"));
    for (const name of ["photo-19", "photo-21", "film"]) {
      assertBytes(await restored.read(name), files.get(name)!);
    }
  });
});

Deno.test("a table on the disk gives each of many entries once", () => {
  const folder = Deno.makeTempDirSync();
  {
    using table = new EntryTable(folder);
    const paths = [
      "",
      ...Array.from({ length: 2500 }, (_, i) => `/é${"\x01".repeat(i % 3)}${Math.floor(i / 3) || ""}`),
    ];
    for (const path of paths) table.set(path, Uint8Array.of(path.length));
    assert.deepEqual([...table.keys()].sort(), paths.sort());
  }
  Deno.removeSync(folder, { recursive: true });
});
