import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { Errno, statIfThere } from "../../../os/mod.ts";
import { FOLDER, World } from "../exchange/testing/vaults.ts";
import { paperRecipient } from "../format/mod.ts";
import { FULL_BYTES } from "../objects/mod.ts";
import { LatestHold } from "./latest_hold.ts";
import type { Access, Item } from "./messages.ts";
import { PointReader } from "./point_reader.ts";
import { sealedFiles } from "./sealed_files.ts";

const NEVER = new AbortController().signal;
const POINTS = { path: "" };

function browse(world: World, access: Access = { paperKey: world.paperKey }) {
  const fetched: { name: string; bytes: number }[] = [];
  const damage: string[] = [];
  const files = sealedFiles(async () => {
    const store = world.connect();
    await store.lock(FOLDER, "peek");
    return store;
  });
  const reader = new PointReader({
    heads: files.heads,
    get(name) {
      fetched.push({ name, bytes: statIfThere(`${world.folder}/${name[0]}/${name}`)?.size ?? 0 });
      return files.get(name);
    },
    access: () => Promise.resolve(access),
    onDamage: (met) => Promise.resolve(void damage.push(...met.values())),
    scratch: () => Deno.makeTempDir({ dir: world.root }),
  });
  const find = async (point: string, name: string) =>
    (await reader.child((await reader.child(POINTS, point, NEVER))!, name, NEVER))!;
  const read = ({ entry }: Item, offset = 0, length = entry.size) =>
    reader.read(entry.content!, offset, length, NEVER);
  return {
    reader,
    fetched,
    damage,
    find,
    read,
    text: async (point: string, name: string) =>
      new TextDecoder().decode(await read(await find(point, name))),
    [Symbol.asyncDispose]: () => reader.close(),
  };
}

Deno.test("a read fetches only its packs, and fails for as long as one is damaged, missing or unplugged", async () => {
  await using world = new World();
  const copy = await world.copy();
  const bytes = new Uint8Array(randomBytes(14_000_000)).fill(0, 1_000_000, 2_000_000);
  await copy.write("film", bytes);
  await copy.update();
  await using first = browse(world);
  const film = await first.find("latest", "film");
  assert.equal(first.fetched.length, 0);
  assert.deepEqual(await first.read(film, 7_000_000, 1), bytes.subarray(7_000_000, 7_000_001));
  // Only full packs count. The chunk before the hole may be short, and then lies in the pack of small chunks.
  const fullPacks = () => first.fetched.filter(({ bytes }) => bytes > FULL_BYTES * 0.99);
  const packs = fullPacks();
  assert.equal(packs.length, 1);
  await first.read(film, 0, 7_000_000);
  await first.read(film, 7_000_000, 1);
  assert.equal(fullPacks().length, 2, "none is fetched ahead");
  for (const [from, to] of [[0, 1], [999_999, 2_500_001], [13_999_000, 14_000_000]]) {
    assert.deepEqual(await first.read(film, from, to - from), bytes.subarray(from, to));
  }

  const pack = world.files().find((path) => path.endsWith(packs[0].name))!;
  const sealed = Deno.readFileSync(pack);
  const repair = () => Deno.writeFileSync(pack, sealed);
  const away = `${world.root}/away`;
  const faults = [
    [() => Deno.writeFileSync(pack, sealed.map((byte, i) => i % 1000 === 0 ? byte ^ 1 : byte)), repair],
    [() => Deno.removeSync(pack), repair],
    [() => Deno.renameSync(world.folder, away), () => Deno.renameSync(away, world.folder)],
  ];
  const reports = [];
  for (const [harm, undo] of faults) {
    await using tree = browse(world);
    await tree.find("latest", "film");
    harm();
    await assert.rejects(tree.read(film, 7_000_000, 1), { errno: Errno.EIO });
    undo();
    await tree.reader.expire();
    assert.equal((await tree.read(film, 7_000_000, 1))[0], bytes[7_000_000]);
    reports.push(tree.damage);
  }
  assert.deepEqual(reports, [["changed"], ["missing"], []]);
});

Deno.test("a reader follows a vault through backups, the upgrade of its format, and pruning", async () => {
  await using world = new World();
  world.isOnTrial = true;
  const copy = await world.copy();
  await using tree = browse(world);
  for (const text of ["one", "two", "three", "four"]) {
    if (text === "three") world.isOnTrial = false;
    await copy.write("note", text);
    await copy.update({ upgrades: text === "three" });
    assert.equal(copy.memory.head!.format === 1, world.isOnTrial);
    await tree.reader.expire();
    assert.equal(await tree.text("latest", "note"), text);
  }
  // This one has not loaded the catalog yet, which the next update replaces.
  await using late = browse(world);
  const four = await late.find("latest", "note");
  await copy.write("note", "five");
  await copy.update();
  assert.equal(new TextDecoder().decode(await late.read(four)), "four");

  await copy.update({
    checkpoints: "now",
    prunes: { paper: await paperRecipient(world.paperKey), points: [four.point!] },
  });
  await tree.reader.expire();
  await assert.rejects(tree.reader.children({ point: four.point, path: "" }, "", NEVER), {
    errno: Errno.ESTALE,
  });
  const points = await tree.reader.children(POINTS, "", NEVER);
  const texts = await Array.fromAsync(points.slice(-3), ({ name }) => tree.text(name, "note"));
  assert.deepEqual(texts, ["three", "five", "five"]);
});

Deno.test("a node does not show a head whose writer it does not trust", async () => {
  await using world = new World();
  const copy = await world.copy();
  await copy.write("note", "good");
  await copy.update();
  const seen = copy.memory.head;
  await copy.write("ransom", "pay");
  await copy.update();
  for (const writers of [[], [copy.key]]) {
    await using tree = browse(world, { secrets: [copy.secret], seen, writers });
    assert.equal(await tree.find("latest", "ransom") !== undefined, writers.length > 0);
  }
});

Deno.test("latest is held for a copy, but not for a program that polls", () => {
  const top = { point: "first" } as Item;
  for (const isCopy of [true, false]) {
    const hold = new LatestHold();
    hold.moveTo(top);
    for (let second = 0; second < 10; second++) {
      hold.progress(isCopy ? `file ${second}` : "file", second * 1000);
    }
    assert.equal(hold.held(10_000), isCopy ? top : undefined);
    assert.equal(hold.held(20_000), undefined);
  }
});
