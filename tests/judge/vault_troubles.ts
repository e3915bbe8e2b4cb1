/** The events in which a vault fails. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, rmSync, statfsSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import {
  checkAllFail,
  checkClaims,
  checkKeepsUp,
  checkRecovery,
  checkStatusPasses,
  isBusy,
} from "./checks.ts";
import { newName, save } from "./edits.ts";
import { Disk, waitUntil } from "./machine.ts";
import type { World } from "./world.ts";

/** Less than a photo, so that the write of its pack begins, and fails partway. */
const ROOM_BYTES = 300_000;
const FILM_BYTES = 2_000_000;
/** A wait fails after 45 s without progress. The rest is for a loaded machine. */
const HUNG_WAIT_MS_MAX = 90_000;
/** A growing file takes up to 30 s to be synced, and that is progress. */
const LOG_DELAY_MS = 30_000;

export async function unplugVault(world: World): Promise<void> {
  const { vaultDisk } = world.machine;
  const isQuiet = !isBusy(world);
  if (isQuiet) await checkRecovery(world);
  world.log(`unplug ${vaultDisk.mountPoint}`);
  vaultDisk.unplug();
  // An unplugged vault counts as a backup until something changes.
  if (isQuiet) await checkStatusPasses(world);
  await world.edit();
  await checkAllFail(world);
  world.log(`plug in ${vaultDisk.mountPoint}`);
  vaultDisk.plugIn();
}

/** Linux makes a disk read-only after an error. */
export async function refuseWrites(world: World): Promise<void> {
  const { vaultDisk } = world.machine;
  world.log(`make ${vaultDisk.mountPoint} read-only`);
  await vaultDisk.remount(() => "ro");
  await world.edit();
  await checkAllFail(world);
  world.log(`make ${vaultDisk.mountPoint} writable`);
  await vaultDisk.remount(() => "rw");
}

export async function breakOffWrites(world: World): Promise<void> {
  const { machine: { vaultDisk }, folders, random, log } = world;
  log(`leave ${ROOM_BYTES} bytes free on ${vaultDisk.mountPoint}`);
  await vaultDisk.remount(() => {
    const { blocks, bfree, bsize } = statfsSync(vaultDisk.location);
    return `size=${(blocks - bfree) * bsize + ROOM_BYTES}`;
  });
  await world.edit();
  for (const folder of folders) log(`${folder.name}: ${save(folder, random)}`);
  await checkAllFail(world);
  log(`make room on ${vaultDisk.mountPoint}`);
  await vaultDisk.remount(() => `size=${Disk.SIZE}`);
}

/** A second vault is on a network share whose server stops answering, so every call on it blocks. */
export async function hangVault(world: World): Promise<void> {
  const { machine, folders, log } = world;
  const share = join(machine.scratch, newName("share"));
  const disk = new Disk(`${share}-server`);
  mkdirSync(share);
  const server = spawn("bindfs", ["-f", disk.location, share], { stdio: ["ignore", "ignore", "inherit"] });
  // In Deno, `server.kill` sends only one signal.
  const signal = (name: NodeJS.Signals) => process.kill(server.pid!, name);
  const ended = once(server, "exit");
  try {
    await waitUntil(
      "bindfs has mounted the share",
      () => statSync(share).dev !== statSync(machine.scratch).dev,
    );
    log(`add a second vault in ${share}`);
    await Promise.all(folders.map(({ path }) => machine.must("vault", "add", path, share)));
    world.vaults.push(disk);
    log(`suspend the server of ${share}`);
    signal("SIGSTOP");
    await world.edit();
    const msMax = HUNG_WAIT_MS_MAX + (isBusy(world) ? LOG_DELAY_MS : 0);
    await checkKeepsUp(world, machine.vaultDisk, () => checkAllFail(world, { msMax }));
    log(`resume the server of ${share}`);
    signal("SIGCONT");
    await checkRecovery(world);
    log(`remove the vault in ${share}`);
    for (const { name } of folders) await machine.must("vault", "rm", name, share);
    world.vaults.pop();
  } finally {
    if (server.exitCode === null) signal("SIGKILL");
    await ended;
    spawnSync("umount", ["--lazy", share]);
  }
}

export function loseObject(world: World): Promise<void> {
  return damageObject(world, (path) => {
    world.log(`delete ${path}`);
    rmSync(path);
  });
}

export function shortenObject(world: World): Promise<void> {
  return damageObject(world, (path) => {
    const { size } = statSync(path);
    const kept = world.random.pick([0, size >> 1, size - 1]);
    world.log(`cut ${path} from ${size} to ${kept} bytes`);
    truncateSync(path, kept);
  });
}

/**
 * Damages the largest object that the backup of a new film adds. No edit touches a film, so a restore needs that object,
 * and even a thin folder has the contents for a repair. The judge does not undo the damage: that is the job of Lux9.
 */
async function damageObject(world: World, damage: (path: string) => void): Promise<void> {
  const { machine, random, log } = world;
  const folder = random.pick(world.folders);
  // Otherwise an earlier change might make a larger object than the film.
  await machine.must("vault", "sync");
  const before = objectsIn(machine.vaultDisk);
  const film = newName("film", ".mp4");
  log(`${folder.name}: create ${film}, and back it up`);
  folder.write(film, random.bytes(FILM_BYTES));
  await machine.must("vault", "sync", folder.name);
  const added = [...objectsIn(machine.vaultDisk)].filter(([path]) => !before.has(path));
  damage(added.sort(([, a], [, b]) => b - a)[0][0]);
  await checkClaims(world, { hasOldDamage: true });
  // After a repair, the status asks the user to check the whole vault.
  log(`vault check ${folder.name}`);
  await machine.must(
    "vault",
    "check",
    folder.name,
    machine.vaultDisk.mountPoint,
    "--key",
    machine.paperKeyFile,
  );
}

/** The size of each object, by its path. The objects of a backup are in the folders `0` to `f`. */
function objectsIn({ location }: Disk): Map<string, number> {
  const paths = readdirSync(location, { recursive: true, encoding: "utf8" })
    .filter((path) => /^lux9-\w+\/[0-9a-f]\/\w+$/.test(path)).map((path) => join(location, path));
  return new Map(paths.map((path) => [path, statSync(path, { throwIfNoEntry: false })?.size ?? 0]));
}
