import { shellWord } from "../../lib/text/shell_word.ts";
import { ignoreErrno, NineError } from "../../os/mod.ts";
import type { BackupFile } from "./backup_file.ts";
import type { Memory } from "./head/mod.ts";
import { FolderStore } from "./store/mod.ts";

/** Enough for a disk for each day of the week. */
const OTHER_DISKS_MAX = 6;

/**
 * Tells apart the disks that take turns at one mount point, by the head that this node left on each. Returns the changes to
 * the record if `heads` are of another disk. Throws if the earlier disk `hasEvicted` contents, which must stay on one disk.
 */
export async function changedDisk(
  file: BackupFile,
  heads: readonly string[],
  hasEvicted: boolean,
): Promise<Pick<BackupFile, "memory" | "otherDisks"> | undefined> {
  const { place, memory, otherDisks = [] } = file;
  const newest = heads.toSorted().at(-1) ?? "0";
  const isOnDisk = ({ headName }: Memory) => headName !== undefined && newest.startsWith(headName);
  if (!("path" in place) || memory.head === undefined || isOnDisk(memory)) return undefined;
  const returned = otherDisks.find(isOnDisk);
  const isLaterState = !returned && parseInt(newest, 10) > memory.head.serial;
  if (isLaterState) return undefined;
  if (hasEvicted) {
    if (await hasCatalog(place.path, file)) return undefined;
    const volume = shellWord(file.volume);
    const second = shellWord(`${place.path}/second`);
    throw new NineError(
      "ESTALE",
      `${place.path} is not the disk that has the evicted contents of ${file.volume}: mount that one. ` +
        `To use this disk too, give it a folder of its own: move ${file.folder} to ${second} if it exists, and run ` +
        `lux9 vault add ${volume} ${second}. If the first disk is lost, then run lux9 volume cache ${volume} SIZE --vault ${second}`,
    );
  }
  const others = otherDisks.filter((one) => one !== returned && one.headName !== memory.headName);
  // A disk that has missed a change of keys is treated as an old state, which seals it for the present keys.
  const hasSameKeys = returned?.head?.paper === memory.head.paper && returned.readers === memory.readers;
  return {
    memory: hasSameKeys ? returned : { ...memory, scrub: returned?.scrub },
    otherDisks: [memory, ...others].slice(0, OTHER_DISKS_MAX),
  };
}

/** A disk that has the newest part of the catalog has only lost its head, which an update repairs. */
async function hasCatalog(path: string, { folder, memory }: BackupFile): Promise<boolean> {
  const name = memory.head?.catalog.at(-1)?.name;
  if (name === undefined) return true;
  const store = new FolderStore(path);
  try {
    const objects = await ignoreErrno(["ENOENT"], store.lock(folder, "peek").then(() => store.list(name[0])));
    return objects?.includes(name) ?? false;
  } finally {
    store.close();
  }
}
