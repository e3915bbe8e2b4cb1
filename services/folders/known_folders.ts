/**
 * A volume's directory lists the folders that it has had, so that one which is added again goes on where it was. A folder is listed
 * while it is still synced, since it may leave lux9.yaml while the node is stopped.
 */
import { z } from "zod";
import { ignoreErrno, NineError, replaceFile } from "../../os/mod.ts";
import { isOnShare } from "./real_path.ts";
import { FOLDER_ENTRY, type FolderEntry } from "./settings.ts";

const FILE = "known-folders.json";
/** Four times the number of folders that lux9.yaml may have. */
const KEPT_MAX = 1024;

const KNOWN_FOLDERS = z.lazy(() =>
  z.array(z.object({
    entry: FOLDER_ENTRY,
    /** See `directoryIdOf`. */
    id: z.string().optional(),
    /** It was encrypted while it was synced, so the user has accepted a plain copy, if that is needed. */
    isEncrypted: z.boolean().optional(),
    /** When it left lux9.yaml, and the last operation of the volume then. */
    removed: z.object({ ms: z.number(), operation: z.number() }).optional(),
  }))
);
export type KnownFolder = z.output<typeof KNOWN_FOLDERS>[number];

/** The folder that was added last comes first. */
export async function knownFolders(volumeFolder: string): Promise<KnownFolder[]> {
  const file = `${volumeFolder}/${FILE}`;
  const text = await ignoreErrno(["ENOENT", "EACCES"], Deno.readTextFile(file));
  try {
    return text === undefined ? [] : KNOWN_FOLDERS.parse(JSON.parse(text));
  } catch {
    // Without the list, a backup folder would upload the files that it has always left out.
    throw new NineError(
      "EINVAL",
      `${file} is damaged, so the exclusions of removed folders are unknown: remove that file, and give them again with lux9 vault add --exclude`,
    );
  }
}

export async function writeKnownFolders(volumeFolder: string, all: readonly KnownFolder[]): Promise<void> {
  await ignoreErrno(
    ["ENOENT"],
    replaceFile(`${volumeFolder}/${FILE}`, JSON.stringify(all.slice(0, KEPT_MAX))),
  );
}

/** The folder that was removed last. */
export function lastRemoved<T extends KnownFolder>(known: readonly T[]): T | undefined {
  return known.filter(({ removed }) => removed).sort((a, b) => b.removed!.ms - a.removed!.ms).at(0);
}

/** Whether the directory at `folder`, which has this id, is the known one. The path decides only if an id is missing. */
export function isSameFolder(
  known: KnownFolder,
  folder: FolderEntry["folder"],
  id: string | undefined,
): boolean {
  return id !== undefined && known.id !== undefined ? id === known.id : folder === known.entry.folder;
}

/** Names a directory across renames. Undefined if it is missing, has no time of birth, or is on a share, which may hang. */
export async function directoryIdOf(folder: string): Promise<string | undefined> {
  // A folder that cannot be reached counts as missing.
  const found = isOnShare(folder) ? undefined : await Deno.stat(folder).catch(() => undefined);
  return found?.birthtime?.getTime() ? `${found.ino} ${found.birthtime.getTime()}` : undefined;
}
