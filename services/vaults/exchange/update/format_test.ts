import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, rmSync, statSync } from "node:fs";
import { paddedLength } from "../../format/seal.ts";
import { upgradeAdvice } from "../../format_upgrade.ts";
import type { Readiness } from "../../head/mod.ts";
import { reading, textsOf } from "../../points/testing/points.ts";
import { type Copy, World } from "../testing/vaults.ts";
import type { UpdateJob } from "./update_job.ts";

const MB = 1_000_000;
const sizesOf = (world: World) => world.files().map((path) => statSync(path).size);
const sizeOf = (world: World) => sizesOf(world).reduce((sum, size) => sum + size, 0);
/** It compresses to about a tenth. */
const newText = (bytes: number) =>
  new Uint8Array(randomBytes(bytes / 20)).toHex().replace(/.{10}/g, "$&".repeat(10));

function withPi(isReady?: boolean): Readiness {
  return { isOnTrial: false, others: [{ key: "ab".repeat(32), name: "pi", isHolder: true, isReady }] };
}

/** Gives a vault restore points, but not format 4. */
const FORMAT_3 = { readiness: withPi(false), upgrades: true };

/** Stores a new text, and returns whether the vault has grown by much less than its size. */
async function compresses(copy: Copy, job: Partial<UpdateJob> = {}): Promise<boolean> {
  const before = copy.memory.head ? sizeOf(copy.world) : 0;
  await copy.write(crypto.randomUUID(), newText(MB));
  await copy.update(job);
  return sizeOf(copy.world) - before < MB / 2;
}

Deno.test("a new vault compresses until that is turned off, pads its packs, and restores both kinds", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const text = newText(MB);
  await alpha.write("text", text);
  assert.equal(await compresses(alpha), true);
  for (const path of world.files().filter((path) => !/\.(head|spare)$/.test(path))) {
    assert.equal(statSync(path).size, paddedLength(statSync(path).size));
  }
  const plainBytes = await reading(world, async ({ vault }) => (await vault.chunks()).catalog.plainBytes());
  assert.equal(Math.round(plainBytes / MB), 2);
  assert.equal(await compresses(alpha, { compresses: false }), false);
  assert.equal(await compresses(alpha), false);
  assert.ok((await textsOf(world, "/text")).every((each) => each === text));
  const { folder, problems } = await world.restore();
  assert.deepEqual(problems, []);
  assert.deepEqual((await world.copy(folder)).dump(), alpha.dump());
});

Deno.test("a compressed pack that is mostly unused is freed", async () => {
  await using world = new World();
  const alpha = await world.copy();
  await alpha.write("kept", newText(3 * MB));
  await alpha.write("film", randomBytes(2 * MB));
  await alpha.update();
  await alpha.write("film", "cut");
  await alpha.store.purge(["film"]);
  await alpha.update();
  assert.ok(sizeOf(world) < MB);
  assert.deepEqual((await world.restore()).problems, []);
});

Deno.test("format 4 waits for unknown nodes and for any trial, and an existing vault compresses only on request", async () => {
  await using world = new World();
  const alpha = await world.copy();
  assert.equal(await compresses(alpha, { ...FORMAT_3, compresses: true }), false);
  await alpha.update(FORMAT_3);
  await alpha.update({ readiness: { ...withPi(true), isOnTrial: true }, upgrades: true });
  await alpha.update({ readiness: withPi() });
  assert.equal(alpha.memory.head!.format, 3);
  assert.match(upgradeAdvice(alpha.memory.head!, withPi(), "data", "usb"), /owners.*pi may run an older/);

  await alpha.update({ readiness: withPi(), upgrades: true });
  assert.equal(alpha.memory.head!.format, 4);
  assert.equal(await compresses(alpha), false);
  assert.equal(await compresses(alpha, { compresses: true }), true);
});

Deno.test("a vault that serves an old head gets neither its format nor its compression back", async () => {
  await using world = new World();
  const alpha = await world.copy();
  for (const job of [FORMAT_3, { compresses: true }]) {
    await compresses(alpha, job);
    const old = world.path();
    cpSync(world.folder, old, { recursive: true });
    await alpha.update({ compresses: false });
    rmSync(world.folder, { recursive: true });
    cpSync(old, world.folder, { recursive: true });
    assert.equal(await compresses(alpha, { readiness: withPi(false) }), false);
    assert.equal(alpha.memory.head!.format, 4);
  }
});

Deno.test("a claim locks the writers of format 1 out by the format", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const readiness = withPi();
  await alpha.write("file", "text");
  await alpha.update({ readiness });
  const { format, lineage: [[key]], readyFor4 } = alpha.memory.head!;
  assert.equal(format, 1);
  assert.ok(readyFor4!.includes(key));
  await alpha.update({ readiness, claim: { name: "alpha" } });
  assert.equal(alpha.memory.head!.format, 2);
});
