/** Ends a volume's dependence on a thin folder, before that folder stops being synced. */
import { stat } from "node:fs/promises";
import { shellWord } from "../../lib/text/shell_word.ts";
import { errnoOf, ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { Volumes } from "../volumes/volumes.ts";
import { volumeAt } from "./namespace_access.ts";
import type { NodeFoldersOptions } from "./options.ts";
import type { FolderEntry } from "./settings.ts";

const FILES_AT_ONCE = 256;

/** A folder that a volume reads from. It may no longer be in lux9.yaml. */
export interface ThinSource {
  readonly folder: string;
  readonly volume: string;
  readonly store: VolumeStore;
  readonly root: number;
}

/** Warns of the thin folders that an edit of lux9.yaml removes while their volumes still read from them. */
export async function removalWarnings(
  options: NodeFoldersOptions,
  next: readonly FolderEntry[],
  declared: readonly FolderEntry[],
): Promise<string[]> {
  const warnings: string[] = [];
  for (
    const { folder, path } of declared.filter((entry) =>
      !next.some((one) => one.folder === entry.folder && one.path === entry.path)
    )
  ) {
    const source = await thinSourceOf(options, folder, path);
    if (source === undefined) continue;
    warnings.push(
      `the volume ${source.volume} has its large files only in ${folder}: lux9 folder rm copies them into the volume`,
    );
  }
  return warnings;
}

export async function thinSourceOf(
  options: NodeFoldersOptions,
  folder: string,
  path: string | undefined,
): Promise<ThinSource | undefined> {
  const { volumes } = options;
  const volume = path && await volumeAt(options, path);
  return await findThinSource(volumes, volume ? [volume] : volumes.served(), folder);
}

/** Looks in these volumes. */
async function findThinSource(
  volumes: Volumes,
  names: readonly string[],
  folder: string,
): Promise<ThinSource | undefined> {
  for (const volume of volumes.names().filter((name) => names.includes(name))) {
    // A volume that does not open must not keep the user from removing a folder.
    const store = await volumes.store(volume).catch(() => undefined);
    const root = store?.thin.roots().find((root) => root.folder === folder);
    if (store && root) return { folder, volume, store, root: root.number };
  }
}

/** Throws if the volume cannot get its own copy of the folder's files. */
export async function checkTakeBack({ folder, store, root }: ThinSource): Promise<void> {
  if (store.index.thin.filesBelow(root, "", 1).length === 0) return;
  if (!await ignoreErrno(["ENOENT", "ENOTDIR"], stat(folder))) {
    throw new NineError("ENOENT", "The folder is not there. Plug in its disk");
  }
  await store.thin.run("checkDetach", [root]);
}

/** Makes the contents that only this folder had absent. No file of the folder is touched. */
export async function forgetFiles({ store, root }: ThinSource, signal: AbortSignal): Promise<void> {
  for (let files; (files = store.index.thin.filesBelow(root, "", FILES_AT_ONCE)).length > 0;) {
    await store.thin.run("forget", [files.map(({ number }) => number)], signal);
  }
}

/** Adds the ways out to a failure. `path` is undefined for a folder that is no longer synced. */
export function removalRefusal(
  { folder, volume }: ThinSource,
  path: string | undefined,
  thrown: unknown,
): NineError {
  const remove = `lux9 folder rm ${shellWord(folder)}`;
  const sentences = [
    `The volume ${volume} has its large files only in this thin folder`,
    reasonOf(thrown),
  ];
  if (path !== undefined) sentences.push(`To stop syncing anyway, as after moving it: ${remove} --force`);
  sentences.push("If it is gone for good, use --forget");
  return new NineError(errnoOf(thrown), sentences.join(". "));
}
