import { checkNoDependents, checkThin } from "./check_thin.ts";
import { storeAt, volumeAt } from "./namespace_access.ts";
import type { NodeFoldersOptions } from "./options.ts";
import type { FolderEntry } from "./settings.ts";

/** Throws if a folder cannot become thin, or ordinary again. One that keeps its mode passes. */
export async function checkMode(
  options: NodeFoldersOptions,
  { folder, path, thin = false }: FolderEntry,
  declared: readonly FolderEntry[],
): Promise<void> {
  const before = declared.find((entry) => entry.folder === folder && entry.path === path);
  if (thin === (before?.thin ?? false)) return;
  const store = await storeAt(options, path);
  if (thin) return await checkThinAt(options, path);
  const root = store?.thin.roots().find((root) => root.folder === folder);
  if (root) await store!.thin.run("checkDetach", [root.number]);
}

export async function checkThinAt(
  options: NodeFoldersOptions,
  path: string,
  { endsLimit = false } = {},
): Promise<void> {
  checkThin(await storeAt(options, path), { endsLimit });
  const volume = await volumeAt(options, path);
  if (volume !== undefined) await checkNoDependents(options.copyOf(volume));
}
