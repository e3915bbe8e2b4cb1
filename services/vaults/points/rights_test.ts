/** Whose word counts for the rights and gaps of a restore point. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import type { CopyFile } from "../../../9p/client/copy/side.ts";
import type { Change } from "../../../9p/mod.ts";
import { call } from "../../../servers/volume/testing/fixture.ts";
import type { BackedUpFolder } from "../../folders/mod.ts";
import { Disk } from "../../folders/sync/rights/mod.ts";
import { type Entry, unpackEntry } from "../archive/entry.ts";
import { restoredEntry, trustIn } from "../archive/restored_entry.ts";
import { type Copy, World } from "../exchange/testing/vaults.ts";
import { setAttributes } from "./set_attributes.ts";
import { reading } from "./testing/points.ts";

let serial = 0;

/** The report of a folder in which the rights of these paths have changed. */
function report(root: string, ...paths: string[]): { folders: BackedUpFolder[] } {
  using disk = new Disk(root);
  const rights = {
    identity: disk.identity,
    cursor: { epoch: root, serial: ++serial },
    changed: paths.map((path) => ({ path, isDeep: false })),
    changedLocally: [],
  };
  return { folders: [{ root, top: "", gaps: [], isScanned: true, rights }] };
}

async function put(copy: Copy, name: string, bytes: Uint8Array, mode: number): Promise<void> {
  await copy.write(name, bytes);
  await copy.server.setattr(await copy.server.walk(copy.root, name, call), { mode }, undefined, call);
}

function folderWith(world: World, bytes: Uint8Array, mode: number): string {
  const folder = Deno.makeTempDirSync({ dir: world.root });
  Deno.writeFileSync(`${folder}/tool`, bytes);
  Deno.chmodSync(`${folder}/tool`, mode);
  return folder;
}

function restored(world: World, path: string, isForeign = false): Promise<Entry> {
  return reading(world, async (points, all) => {
    const point = all.findLast((point) => isForeign === (point.isForeign ?? false))!;
    return restoredEntry(
      unpackEntry((await points.entries(point, [path])).get(path)!),
      trustIn(point, points.head),
    );
  });
}

async function modeOf(world: World, path: string, isForeign = false): Promise<string> {
  return ((await restored(world, path, isForeign)).mode & 0o7777).toString(8);
}

async function twoWriters(world: World, program: Uint8Array, mode: number) {
  const alpha = await world.copy();
  const folder = folderWith(world, program, mode);
  await put(alpha, "tool", program, 0o755);
  await alpha.update(report(folder));
  const beta = await world.copy((await world.restore()).folder);
  await beta.update({ paperKey: world.paperKey });
  return { alpha, beta, folder };
}

Deno.test("another writer keeps a folder's rights, and cannot forge setuid through the volume", async () => {
  await using world = new World();
  const program = randomBytes(600_000);
  const { alpha, beta, folder } = await twoWriters(world, program, 0o4755);
  await put(beta, "forged", program, 0o6755);
  await beta.update(report(folderWith(world, program, 0o755), "/tool"));
  assert.equal(await modeOf(world, "/tool"), "4755");
  assert.equal(await modeOf(world, "/forged"), "755");

  await put(beta, "tool", randomBytes(program.length), 0o755);
  await beta.update();
  assert.equal(await modeOf(world, "/tool"), "755");
  await alpha.update(report(folder, "/tool"));
  assert.equal(await modeOf(world, "/tool"), "755");
});

for (const role of ["guest", "revoked"]) {
  Deno.test(`setuid in the folder of a ${role} node is not restored`, async () => {
    await using world = new World();
    const program = randomBytes(100);
    const { alpha, beta } = await twoWriters(world, program, 0o755);
    const both = [alpha.key, beta.key];
    world.members = { readers: both, writers: both, guests: role === "guest" ? [beta.key] : [] };
    await beta.update(report(folderWith(world, program, 0o4755), "/tool"));
    if (role === "revoked") {
      assert.equal(await modeOf(world, "/tool"), "4755");
      world.members = { readers: [alpha.key], writers: [alpha.key] };
      await alpha.update();
      assert.equal(await modeOf(world, "/tool", true), "755");
    }
    assert.equal(await modeOf(world, "/tool"), "755");
  });
}

Deno.test("an older vault restores privately, and after its conversion only reported paths are read", async () => {
  await using world = new World();
  const alpha = await world.copy();
  const bytes = randomBytes(100);
  const folder = folderWith(world, bytes, 0o770);
  await put(alpha, "tool", bytes, 0o770);
  const others = [{ key: "00", name: "old", isHolder: true, isReady: false }];
  await alpha.update({ ...report(folder), readiness: { isOnTrial: false, others }, upgrades: true });
  assert.equal(await modeOf(world, "/tool"), "700");
  await alpha.update({ ...report(folder), upgrades: true });
  assert.equal(await modeOf(world, "/tool"), "770");

  Deno.chmodSync(`${folder}/tool`, 0o4770);
  await alpha.update(report(folder, ""));
  assert.equal(await modeOf(world, "/tool"), "770");
  await alpha.update(report(folder, "/tool"));
  assert.equal(await modeOf(world, "/tool"), "4770");
});

Deno.test("a file that cannot get its owner loses setuid and its group's access, with a warning", async () => {
  let mode: number | undefined;
  const file = {
    attr: () => Promise.resolve({ uid: "ann", gid: "users" }),
    change(change: Change) {
      if (change.uid ?? change.gid) return Promise.reject(new Error("not permitted"));
      mode = change.mode;
      return Promise.resolve();
    },
  };
  const entry = { mode: 0o106774, uid: "uid:0", gid: "gid:50", xattrs: new Map() };
  const lost: string[] = [];
  await setAttributes(file as unknown as CopyFile, entry as unknown as Entry, (what) => lost.push(what));
  assert.equal(mode, 0o744);
  assert.match(lost.join(), /owner uid:0.*group gid:50.*setuid/);
});
