/** Remembers the file system of a vault that is a folder, to tell an unplugged disk from a deleted backup. */
import { dirname } from "node:path";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { ignoreErrno, isWithin, NineError } from "../../../os/mod.ts";
import { localRealPath } from "../../folders/real_path.ts";
import type { BackupFile } from "../backup_file.ts";
import type { VaultRow } from "../vault_row.ts";
import type { VaultsHost } from "../vaults_host.ts";
import { fileSystemAt, isSameDisk, mountOf, realPath } from "./file_system.ts";

const DAY_SEC = 86_400;
/** A vault that has been away for longer gets a warning. That leaves time for a disk that is plugged in weekly. */
const AWAY_DAYS_MAX = 14;
/** Enough for a disk for each day of the week. */
const DISKS_MAX = 7;

/** Other disks are mounted below these. */
const MOUNT_PLACES = ["/media", "/run/media", "/mnt"];

const SAME_DISK =
  "It is on the same disk as the files, so they would be lost together. Check that the backup disk is mounted";

/** The volume's folder is not in the vault. `gone`: nor is the vault's own folder, which may have been moved. */
export class VaultAbsent extends NineError {
  constructor(readonly absence: "unplugged" | "other-disk" | "gone" | "wiped", text: string) {
    super("EHOSTUNREACH", text);
  }
}

/** Finds out why the vault at `path` does not have the volume's folder. */
export async function explainAbsence({ volume, disk }: BackupFile, path: string): Promise<VaultAbsent> {
  const add = `lux9 vault add ${shellWord(volume)} ${shellWord(path)}`;
  const lacks = `${path} has no copy of ${volume}`;
  if (disk === undefined) {
    return new VaultAbsent(
      "unplugged",
      `${lacks}: mount its disk. If the copy is lost, ${add} stores it again`,
    );
  }
  const now = await fileSystemAt(path);
  if (!isWithin(now.mount, disk.mount)) {
    return new VaultAbsent("unplugged", `${path} is unplugged: mount its disk at ${disk.mount}`);
  }
  if (now.mount !== disk.mount) {
    return new VaultAbsent(
      "wiped",
      `${lacks}. The backup was made before the disk at ${now.mount} was mounted, and is hidden below it. ` +
        `To store it on that disk: ${add}`,
    );
  }
  if (!disk.ids.includes(now.id)) {
    return new VaultAbsent(
      "other-disk",
      `${lacks}: the disk at ${now.mount} is another one, or was formatted. Either mount its disk, or use this one with ${add}`,
    );
  }
  if (await ignoreErrno(["ENOENT"], Deno.stat(path))) {
    return new VaultAbsent(
      "wiped",
      `${lacks}: the disk is there, but the backup was deleted. ${add} stores it again`,
    );
  }
  return new VaultAbsent(
    "gone",
    `${path} was deleted or moved. ${add} stores ${volume} there again. If you moved it, mount its disk and add the new path`,
  );
}

/** Refuses to begin a vault in the empty mount point of a known vault's disk. */
export async function checkMounted(path: string, known: readonly BackupFile[]): Promise<void> {
  const real = await realPath(path);
  const mount = mountOf(real)?.path ?? "/";
  for (const { volume, place, disk } of known) {
    if (!disk || !("path" in place) || !isWithin(real, disk.mount) || isWithin(mount, disk.mount)) continue;
    throw new NineError(
      "ENOENT",
      `No disk is mounted at ${disk.mount}, so the backup would go to the disk at ${mount}: mount the backup disk. ` +
        `If you no longer use it, first run lux9 vault rm ${shellWord(volume)} ${shellWord(place.path)}`,
    );
  }
}

/** Refuses to begin a vault on the disk of its own files, at a place for other disks. `sources` are the real paths of those files' folders. */
export async function checkOtherDisk(path: string, sources: readonly string[]): Promise<void> {
  const real = await realPath(path);
  if (!MOUNT_PLACES.some((place) => isWithin(path, place) || isWithin(real, place))) return;
  const source = sources.find((one) => isSameDisk(one, real));
  if (source === undefined) return;
  throw new NineError(
    "EINVAL",
    `${path} is on the same disk as ${source}, so the files and their backup would be lost together: mount the backup disk. ` +
      "If you mean to use the same disk, add --same-disk",
  );
}

/** A vault's own folder is created, but not the folders above it. */
export async function checkParent(path: string): Promise<void> {
  if (await ignoreErrno(["ENOENT"], Deno.stat(dirname(path)))) return;
  throw new NineError("ENOENT", `There is no folder ${dirname(path)}: check its name, or mount its disk`);
}

/** The real paths of the folders that have a volume's files. `added` is a folder that the volume will get. */
export async function sourcesOf(host: VaultsHost, volume: string, added?: string): Promise<string[]> {
  const folders = (await host.foldersOf(volume)).map(({ folder }) => folder);
  if (added !== undefined) folders.push(added);
  if (folders.length === 0) return [await realPath(host.folder)];
  return folders.map((folder) => localRealPath(folder, false));
}

/** The changes to the record of a vault that has just been reached; undefined if there are none. */
export async function sighting(
  host: VaultsHost,
  file: BackupFile,
): Promise<Pick<BackupFile, "disk" | "seen"> | undefined> {
  const disk = "path" in file.place ? await presentDisk(host, file, file.place.path) : undefined;
  const nowSec = Math.floor(Date.now() / 1000);
  const isSame = JSON.stringify(disk) === JSON.stringify(file.disk);
  return isSame && Math.abs(nowSec - (file.seen ?? 0)) < DAY_SEC / 2 ? undefined : { disk, seen: nowSec };
}

async function presentDisk(host: VaultsHost, file: BackupFile, path: string): Promise<BackupFile["disk"]> {
  const { mount, id } = await fileSystemAt(path);
  // The disk may have been unplugged since, and its empty mount point must not be taken for it.
  if (!await ignoreErrno(["ENOENT"], Deno.stat(`${path}/${file.folder}`))) return file.disk;
  const earlier = file.disk?.mount === mount ? file.disk.ids : [];
  const sources = await sourcesOf(host, file.volume);
  return {
    mount,
    ids: [...new Set([id, ...earlier])].slice(0, DISKS_MAX),
    hasFiles: sources.some((source) => isSameDisk(source, mount)),
  };
}

/** Adds the facts about its disk to a vault's row. */
export function withDisk(
  row: VaultRow,
  file: BackupFile,
  absence: VaultAbsent["absence"] | undefined,
): VaultRow {
  if (row.state !== "away") return file.disk?.hasFiles ? { ...row, sameDisk: SAME_DISK } : row;
  if (absence !== undefined && absence !== "unplugged") {
    return { ...row, state: absence === "wiped" ? "failed" : "away", hasChanges: true, isGone: true };
  }
  const seenSec = file.seen ?? file.memory.head?.time;
  const days = seenSec ? Math.floor((Date.now() / 1000 - seenSec) / DAY_SEC) : 0;
  if (days < AWAY_DAYS_MAX) return row;
  return {
    ...row,
    warning: `It has not been seen for ${days} days: connect it, so that the node can check it`,
  };
}
