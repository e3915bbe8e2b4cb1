import type { Tree } from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { pause } from "../../../lib/async/pause.ts";
import { addFolder, foldersOf } from "../folders/folder_files.ts";
import { folderAdvice, FullDiskWatch } from "../folders/full_disk_watch.ts";
import { markOf, tellProgress } from "../folders/sync_folder.ts";
import { Pace } from "../pace.ts";
import { askVaults } from "./client.ts";
import type { Synced } from "./report_synced.ts";
import type { Source } from "./find_source.ts";
import type { FrontEnd } from "../front_end.ts";

const LOOK_MS = 500;
const UNFINISHED =
  "The backup is not complete. A running node goes on with it: see lux9 status. Without one, run the command again";

/** Gives the node the command `add`, and shows the folder's scan until the upload begins. */
export async function addWithSource(
  ui: FrontEnd,
  tree: Tree,
  { entry, top, named, isNew, isReturning }: Source,
  command: object,
): Promise<Synced> {
  // This also tells the user what a thin folder changes in a volume that exists.
  if (entry?.thin && !isNew && !isReturning) {
    await addFolder(ui, tree, { ...entry, direction: entry.direction ?? "both" });
  }
  return await ui.interruptible(() => UNFINISHED, async (signal) => {
    const over = new AbortController();
    const adding = askVaults<Synced>(ui, tree, { ...command, source: entry }).finally(() => over.abort());
    const showing = top && named && showScan(ui, tree, top, named.survey.bytes, over.signal);
    const [row] = await orAborted(Promise.all([adding, showing]), signal).finally(() => over.abort());
    return row;
  });
}

async function showScan(
  ui: FrontEnd,
  tree: Tree,
  folder: string,
  bytesAll: number,
  signal: AbortSignal,
): Promise<void> {
  const pace = new Pace();
  let disk: FullDiskWatch | undefined;
  let full: string | undefined;
  while (await pause(LOOK_MS, signal), !signal.aborted) {
    const row = (await foldersOf(tree)).find((row) => row.folder === folder);
    if (signal.aborted || row?.state === "synced") return;
    if (row === undefined) continue;
    if (row.state === "syncing") tellProgress(ui, pace, row, bytesAll);
    if (full !== undefined) continue;
    disk ??= new FullDiskWatch(tree, folderAdvice(row));
    full = await disk.look(markOf(row));
    if (full !== undefined) ui.warn(full);
  }
}
