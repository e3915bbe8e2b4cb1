import { basename, dirname } from "node:path";
import type { KnownFolder } from "./folder_stage.ts";
import { type FolderHost, foldersInVolume } from "./namespace_access.ts";
import type { FolderReport, RightsCursor } from "./sync/mod.ts";

/** A disk that hangs must not stop the backup of the volume. */
const NO_ANSWER: FolderReport = { gaps: [], isScanned: false };

/** A folder's report, with all paths from the root of its volume. */
export interface BackedUpFolder extends FolderReport {
  /** The directory on the machine, and for a single file its name there. */
  readonly root: string;
  readonly only?: string;
  /** The folder's path in the volume. */
  readonly top: string;
}

/** The reports of those folders that send to the volume. */
export async function folderReports(
  host: FolderHost,
  volume: string,
  folders: readonly (KnownFolder & { readonly isSingle?: boolean })[],
  cursors: readonly RightsCursor[],
): Promise<BackedUpFolder[]> {
  const sending = folders.filter(({ direction }) => direction !== "receive-only");
  const places = await foldersInVolume(host, volume, sending);
  return await Promise.all(places.map(async ({ folder, path: top }) => {
    const { running, isSingle } = sending.find((one) => one.folder === folder)!;
    // The folder's status reports a Worker that has ended.
    const answer = await running?.report(cursors).catch(() => undefined);
    const { gaps, unfinished, isScanned, rights } = answer ?? NO_ANSWER;
    const only = isSingle ? basename(folder) : undefined;
    const inVolume = (path: string) => top + (only ? path.slice(only.length) : path && `/${path}`);
    return {
      root: isSingle ? dirname(folder) : folder,
      only,
      top,
      isScanned,
      unfinished: unfinished?.map(inVolume),
      gaps: [
        ...gaps.map((gap) => ({ ...gap, paths: gap.paths.map(inVolume) })),
        ...isScanned ? [] : [{ kind: "unfinished" as const, count: 1, paths: [top] }],
      ],
      rights: rights && {
        ...rights,
        changed: rights.changed.map(({ path, isDeep }) => ({ path: inVolume(path), isDeep })),
        changedLocally: rights.changedLocally.map(inVolume),
      },
    };
  }));
}
