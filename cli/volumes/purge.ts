import type { Command } from "../base/command_line/command.ts";
import { whereWords } from "../../services/jobs/where_words.ts";
import { order, purgeOf, volumeOf, volumesOf, type VolumeStatus } from "../../faces/client/control/mod.ts";
import type { PurgeReport } from "../../state/volume/mod.ts";
import { Exit } from "../base/exit.ts";
import { locate } from "../base/paths/locate.ts";
import { print, printJson, shellWord, visible, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { inVolume } from "../../services/jobs/volume_path.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import type { Tree } from "../../9p/mod.ts";
import { Files } from "../../faces/client/files/mod.ts";
import { ignoreErrno, isWithin, joinPath, reasonOf } from "../../os/mod.ts";
import { pastOf } from "../../faces/client/restore/mod.ts";
import { vaultsOf } from "../../services/jobs/vaults/client.ts";
import type { VaultRow } from "../../services/vaults/mod.ts";
import { type FolderRow, foldersOf } from "../../services/jobs/folders/folder_files.ts";

interface Options extends ConnectOptions {
  yes?: boolean;
  json?: boolean;
}

export function definePurge(command: Command): void {
  withConnectOptions(command)
    .argument("<path>", "a file or a folder in a volume, usually a removed one")
    .option("--yes", "also delete contents that nothing else on this node has")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Deletes the old versions of every file that is or was at or below the path, and erases their bytes from this node's
disk. It works on a full disk. It leaves current files, snapshots and other replicas alone, and says which of them
still have something. The volume's vaults delete those versions from their restore points too. It exits with 1
if a snapshot still has a path that you have removed.

Examples:
  lux9 rm /data/old.iso && lux9 volume purge /data/old.iso --yes
  lux9 volume purge /data/build --yes`)
    .action(purge);
}

async function purge(given: string, { yes, json, ...options }: Options): Promise<void> {
  const { paths: [located], connectOptions } = await locate([given], options, {
    prefersHere: true,
    changes: true,
    needsVolume: true,
  });
  await using tree = await connectToNode(connectOptions);
  const { volume, path, inside } = inVolume(await volumesOf(tree), located);
  const report = await purgeOf(tree, volume.name, inside);
  const { isKnown, versions } = report;
  // A vault keeps evicted contents only as long as this copy needs them.
  const evicted = volume.cache?.bytesMax && report.absentBytes || 0;
  const bytes = report.bytes + evicted;
  const what = `${counted(versions, "version")} of ${visible(path)}`;
  // A vault may have far more versions of the path than this node.
  const withPoints = isKnown || report.isBehind ? await vaultsWithPoints(tree, volume.name) : [];
  const vaults = withPoints.filter(({ isGuest }) => !isGuest).map(({ vault }) => vault).join(", ");
  const inVaults = vaults && `, and all its old versions in the restore points of ${vaults}`;
  if (options.dryRun) {
    if (!isKnown && !report.isBehind) {
      refuse(`${path} is not in the volume ${volume.name}, nor in its history`);
    }
    return would([`purge ${counted(versions, "version")} of ${path}: ${bytesText(bytes)}${inVaults}`], json);
  }
  if ((bytes > 0 || report.isBehind || vaults) && !yes) {
    const others = volume.copies.length > 1 ? ", and other replicas may not have them" : "";
    throw new Exit(
      "usage",
      `This permanently deletes the last contents of ${what} (${bytesText(bytes)})${
        visible(inVaults)
      }${others}: pass --yes`,
    );
  }
  // History waits for the index, which a full disk can hold up.
  const formerPaths = report.isBehind ? [] : await formerPathsOf(tree, path);
  // A file that was removed within a second has no history, but its bytes are in the log and in packs.
  await order(tree, ["volume", "purge", volume.name, inside], "/ctl");
  if (!isKnown && !report.isBehind) {
    throw new Exit(
      "failed",
      `${visible(path)} is not in the volume ${volume.name}, nor in its history. ` +
        "If an earlier purge left bytes of it, they are erased now",
    );
  }
  const folders = await ignoreErrno(["EACCES"], foldersOf(tree)) ?? [];
  const synced = folders.find((one) => isWithin(path, one.path) || isWithin(one.path, path));
  const unreached = unreachedBy(
    report,
    await volumeOf(tree, volume.name),
    path,
    whereWords(connectOptions),
    synced,
  );
  for (const outer of folders) {
    if (!synced || outer === synced || !outer.backup || !isWithin(synced.folder, outer.folder)) continue;
    const copy = outer.path + synced.folder.slice(outer.folder.length) + path.slice(synced.path.length);
    unreached.push(
      `the backup of ${outer.folder}: run lux9 volume purge ${shellWord(copy)}${whereWords(connectOptions)}`,
    );
  }
  for (const former of formerPaths) {
    const command = `lux9 volume purge ${shellWord(joinPath(volume.at[0], former))}${
      whereWords(connectOptions)
    }`;
    unreached.unshift(`files that were removed or replaced under a former path: run ${command}`);
  }
  if (json) {
    printJson({ path, volume: volume.name, ...report, unreached });
    return checkErased(report);
  }
  print(`Purged ${what}: ${bytesText(report.bytes)} erased`);
  if (evicted > 0) {
    print(
      `${bytesText(evicted)} had left this node: a vault frees them within a week, or at lux9 vault sync`,
    );
  }
  for (const { vault } of withPoints.filter(({ isGuest }) => isGuest)) {
    print(
      visible(
        `The restore points of ${vault} keep its old versions, as this node is a guest: ask the owner to purge it too`,
      ),
    );
  }
  if (vaults) {
    print(
      visible(
        `The restore points of ${vaults} lose its old versions at the next update, as by lux9 vault sync. The snapshots and untrusted points there keep them`,
      ),
    );
  }
  print("Purge cannot reach:");
  for (const line of unreached) print(`  ${visible(line)}`);
  checkErased(report);
}

/** Fails if snapshots still have a removed path. A path with current files is not meant to vanish, so that only warns. */
function checkErased({ snapshots, currentFiles }: PurgeReport): void {
  if (snapshots.length === 0) return;
  const message =
    "The contents are NOT erased yet. Everyone who gets this volume, including later guests, can read them in the snapshots above";
  if (currentFiles === 0) throw new Exit("failed", message);
  warn(message);
}

/** The paths in the volume that this one was renamed from. History shows their versions, but a purge goes by one path. */
async function formerPathsOf(tree: Tree, path: string): Promise<string[]> {
  // Whatever keeps history from being listed must not prevent the purge.
  const past = await ignoreErrno(["ENOENT", "ENOTDIR", "EOPNOTSUPP"], pastOf(new Files(tree), path)).catch(
    (thrown) => {
      warn(visible(`Versions under earlier names of ${path} may remain: ${reasonOf(thrown)}`));
      return undefined;
    },
  );
  return [...new Set(past?.moments.map(({ inside }) => inside))].filter((inside) => inside !== past?.inside);
}

async function vaultsWithPoints(tree: Tree, volume: string): Promise<VaultRow[]> {
  const { vaults = [] } = await ignoreErrno(["ENOENT", "EACCES"], vaultsOf(tree)) ?? {};
  return vaults.filter((row) => row.volume === volume && row.retention);
}

function unreachedBy(
  report: PurgeReport,
  { name, copies, waitingBytes }: VolumeStatus,
  path: string,
  on: string,
  synced: FolderRow | undefined,
): string[] {
  const { currentFiles, openFiles, snapshots, sharedBytes, mergeBytes, strayVersions } = report;
  const others = copies.filter(({ isThis }) => !isThis).map(({ name, key }) => name || key);
  const them = currentFiles > 1 ? "them" : "it";
  const everywhere = others.length > 0 ? ", also on all other nodes" : "";
  let current = `only to destroy ${them} too${everywhere}, run lux9 rm -r ${
    shellWord(path)
  }${on}, and purge again`;
  if (synced) {
    // A user who purges on a full disk would follow a command that deletes the originals.
    current = `removing ${them} from the volume would delete ${them} in ${synced.folder}${everywhere}`;
    if (!synced.thin) {
      current += `. To free space instead: lux9 folder add ${shellWord(synced.folder)} --thin${on}`;
    }
  }
  return [
    currentFiles > 0 && `${counted(currentFiles, "current file")}: ${current}`,
    openFiles > 0 &&
    `${counted(openFiles, "removed file")} that a program has open: purge again when it has ended`,
    ...snapshots.map((snapshot) =>
      `the snapshot ${snapshot}: only to give up all of it, run lux9 snapshot rm ${name} ${
        shellWord(snapshot)
      }${on}, and purge again`
    ),
    sharedBytes > 0 && `${bytesText(sharedBytes)} that current files, snapshots or other paths have too`,
    mergeBytes > 0 &&
    `${bytesText(mergeBytes)} that texts are merged from, until the file is removed or saved again`,
    strayVersions !== undefined && strayLine(strayVersions.count, strayVersions.paths),
    waitingBytes !== undefined && "the volume's log, until the disk has room for the writes that wait in it",
    others.length > 0 && `other replicas (${others.join(", ")}): run the same command there`,
    "other backups, results that translators computed, names in the audit log, and freed blocks of the disk",
  ].filter((line) => line !== false);
}

function strayLine(count: number, paths: readonly string[]): string {
  const versions = `${counted(count, "old version")} that an earlier data directory left in a thin folder`;
  const rest = count > paths.length ? ", and purge again to see the rest" : "";
  return `${versions}: only to give that up, run rm ${paths.map((path) => shellWord(path)).join(" ")}${rest}`;
}
