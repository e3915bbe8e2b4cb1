/** What happens to the machine. Each event ends the trouble that it began, so the status must become green after it. */
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { checkAllFail, checkRecovery, isBusy } from "./checks.ts";
import { deleteFiles, nestRules, newName, save } from "./edits.ts";
import { linkFolder, tearFile } from "./file_troubles.ts";
import type { Folder } from "./folder.ts";
import { Disk, Fault, type Machine } from "./machine.ts";
import {
  breakOffWrites,
  hangVault,
  loseObject,
  refuseWrites,
  shortenObject,
  unplugVault,
} from "./vault_troubles.ts";
import type { World } from "./world.ts";

type Event = (world: World) => Promise<void> | void;

export const EVENTS: Readonly<Record<string, Event>> = {
  "only-edits": passing((world) => world.edit()),
  "replace-folder": passing(replaceFolder),
  "inner-ignore": passing(innerIgnore),
  restart: passing(restart),
  reinstall: passing((world) => reinstall(world, { restoresVolume: false })),
  "reinstall-restore": passing((world) => reinstall(world, { restoresVolume: true })),
  apply: passing(apply),
  "apply-removal": applyRemoval,
  "unplug-folder": unplugFolder,
  "mount-inside": mountInside,
  "link-folder": linkFolder,
  "tear-file": tearFile,
  "hold-files": holdFiles,
  "unplug-vault": unplugVault,
  "refuse-writes": refuseWrites,
  "break-off-writes": breakOffWrites,
  "hang-vault": hangVault,
  "lose-object": loseObject,
  "shorten-object": shortenObject,
};

/** For an event without a checkpoint of its own. The one that ends each round comes only after the log has stopped. */
function passing(event: Event): Event {
  return async (world) => {
    await event(world);
    if (isBusy(world)) await checkRecovery(world);
  };
}

/** Sets up the first backup of each folder, and writes down the paper key. */
export async function backUp({ machine, folders, log }: World): Promise<void> {
  for (const folder of folders) {
    log(`back up ${folder.name}`);
    if (!folder.isBackup) {
      await machine.must("volume", "create", folder.name);
      await machine.must("folder", "add", folder.path, `/vol/${folder.name}`, ...thinFlag(folder));
    }
    const flags = folder.isBackup ? thinFlag(folder) : [];
    const output = await machine.must("vault", "add", folder.path, machine.vaultDisk.mountPoint, ...flags);
    const paperKey = output.match(/AGE-SECRET-KEY-\w+/);
    if (paperKey) writeFileSync(machine.paperKeyFile, paperKey[0]);
  }
}

function thinFlag({ isThin }: Folder): string[] {
  return isThin ? ["--thin"] : [];
}

function replaceFolder({ folders, random, log }: World): void {
  for (const folder of folders) {
    folder.replace("", () => {
      const changes = [save(folder, random), deleteFiles(folder, random)];
      log(`${folder.name}: replace the whole folder by a copy with these changes: ${changes.join(", ")}`);
    });
  }
}

/** Only a backup folder may contain a synced folder. Its volume needs no vault, as the outer backup holds its files. */
async function innerIgnore({ machine, folders, random, log }: World): Promise<void> {
  for (const folder of folders.filter(({ isBackup }) => isBackup)) {
    const inner = newName("project");
    const hasVault = random.pick([true, false]);
    log(`${folder.name}: sync ${inner} with a volume of its own, which has ${hasVault ? "a" : "no"} vault`);
    folder.makeDirectory(inner);
    folder.write(`${inner}/${newName("readme")}`, random.bytes(100));
    folder.innerFolders.push(inner);
    await machine.must("volume", "create", inner);
    await machine.must("folder", "add", join(folder.path, inner), `/vol/${inner}`);
    if (hasVault) await machine.must("vault", "add", inner, machine.vaultDisk.mountPoint);
    log(`${folder.name}: ${nestRules(folder, random, inner)}`);
  }
}

async function restart({ machine, random, log, edit }: World): Promise<void> {
  const signal = random.pick(["SIGTERM", "SIGKILL"] as const);
  log(`stop the node with ${signal}`);
  await machine.stopNode(signal);
  await edit();
  log("start the node");
  await machine.startNode();
}

/** The data directory is lost. The folders survive on their own disk, and work goes on in them before Lux9 is back. */
async function reinstall(world: World, { restoresVolume }: { restoresVolume: boolean }): Promise<void> {
  const { machine, folders, log } = world;
  log("lose the node and its data directory");
  await machine.stopNode("SIGKILL");
  rmSync(machine.home, { recursive: true });
  await world.edit();
  await machine.startNode();
  const vault = [machine.vaultDisk.mountPoint, "--key", machine.paperKeyFile];
  for (const folder of folders) {
    if (restoresVolume || !folder.isBackup) {
      log(`${folder.name}: vault restore, and folder add`);
      await machine.must("vault", "restore", folder.name, ...vault);
      await mustOrAsk(machine, "folder", "add", folder.path, `/vol/${folder.name}`, ...thinFlag(folder));
    }
    const flags = folder.isBackup ? ["--take-over", ...thinFlag(folder)] : [];
    log(`${folder.name}: ${["vault add", ...flags].join(" ")}`);
    await mustOrAsk(machine, "vault", "add", folder.path, ...vault, ...flags);
  }
}

/** A command may stop to ask about a large deletion. The next checkpoint confirms it. */
async function mustOrAsk(machine: Machine, ...words: string[]): Promise<void> {
  const { isSuccess, output, transcript } = await machine.run(words);
  if (!isSuccess && !output.includes("lux9 folder confirm")) {
    throw new Fault(`A command failed:\n${transcript}`);
  }
}

/** A change of the configuration that has nothing to do with the folders. */
async function apply({ machine, log, edit }: World): Promise<void> {
  const before = readConfiguration(machine);
  log("apply a configuration with one more setting");
  await applyConfiguration(machine, `${before}\nnotify: {command: "true"}\n`);
  await edit();
  log("roll the configuration back");
  await machine.must("rollback");
}

/** A deployment replaces the configuration by one that was written before a folder was added. */
async function applyRemoval(world: World): Promise<void> {
  const { machine, folders, random, log } = world;
  const folder = random.pick(folders);
  const before = readConfiguration(machine);
  log(`apply a configuration without ${folder.name}`);
  await applyConfiguration(machine, withoutFolder(before, folder.path));
  await world.edit();
  await checkAllFail(world);
  log("apply the earlier configuration");
  await applyConfiguration(machine, before);
}

function readConfiguration({ home }: Machine): string {
  return readFileSync(join(home, "lux9.yaml"), "utf8");
}

async function applyConfiguration(machine: Machine, text: string): Promise<void> {
  const file = join(machine.scratch, "deployed.yaml");
  writeFileSync(file, text);
  await machine.must("apply", file);
}

/** Removes an item from the list `folders`, as Lux9 writes it, and the list's key with its last item. */
function withoutFolder(configuration: string, path: string): string {
  const parts = configuration.split(/^(?=\w| {2}- )/m);
  const kept = parts.filter((part) => part.match(/\bfolder: "?([^\s,"]+)/)?.[1] !== path);
  if (kept.length !== parts.length - 1) {
    throw new Error(`Cannot find ${path} in lux9.yaml:\n${configuration}`);
  }
  const rest = kept.join("").replace(/^folders:\n(?! {2}- )/m, "");
  // Lux9 refuses an empty file, as that is usually an accident.
  return /^\w/m.test(rest) ? rest : "{}\n";
}

/** The files go on changing, which stands for work on another computer. */
async function unplugFolder(world: World): Promise<void> {
  const { folderDisk } = world.machine;
  world.log(`unplug ${folderDisk.mountPoint}`);
  folderDisk.unplug();
  await world.edit();
  await checkAllFail(world);
  world.log(`plug in ${folderDisk.mountPoint}`);
  folderDisk.plugIn();
}

/** Lux9 leaves out another file system. Only one folder gets one, so that no other folder's failure can stand in for it. */
async function mountInside(world: World): Promise<void> {
  const { folders, random, log } = world;
  const folder = random.pick(folders);
  const directory = newName("mounted");
  const path = `${directory}/${newName("scan", ".pdf")}`;
  log(`${folder.name}: mount a disk with ${path}`);
  folder.makeDirectory(directory);
  const disk = new Disk(folder.locate(directory));
  folder.write(path, random.bytes(100));
  await world.edit();
  await checkAllFail(world);
  log(`${folder.name}: unmount ${directory}`);
  folder.removeFile(path);
  execFileSync("umount", ["--lazy", disk.mountPoint]);
}

/** Lux9 holds back a new file that matches a rule of Syncthing, until the user decides. */
async function holdFiles(world: World): Promise<void> {
  const { folders, random, log } = world;
  const folder = random.pick(folders);
  const extension = newName(".held");
  const path = newName("draft", extension);
  log(`${folder.name}: write *${extension} to .stignore, and create ${path}`);
  folder.write(".stignore", Buffer.from(`*${extension}\n`));
  folder.write(path, random.bytes(100));
  await world.edit();
  await checkAllFail(world);
  log(`${folder.name}: delete .stignore`);
  folder.removeFile(".stignore");
}
