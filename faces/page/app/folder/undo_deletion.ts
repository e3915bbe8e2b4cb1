import { apiUrl, type FileInfo, request } from "../base/api.ts";
import { parentOf } from "../base/paths.ts";
import type { ChangeOptions } from "../parts/report_change.ts";
import { restore, undoButton } from "../parts/restore.ts";

/** Call it before deleting. It notes the present state, and returns the maker of a button that brings exactly that back; none without history. */
export async function undoDeletion(
  entries: readonly FileInfo[],
  what: string,
): Promise<ChangeOptions["undo"]> {
  const states = new Map<string, string | undefined>();
  const paths = new Set(entries.map(({ path }) => path));
  const items: { path: string; source: string }[] = [];
  for (const { path, name, mode } of entries) {
    const folder = parentOf(path);
    if (!states.has(folder)) states.set(folder, await presentState(folder));
    if (states.get(folder) === undefined) return undefined;
    // A computed file comes back with its recipe.
    if (mode & 0o222 || !paths.has(`${path}.fn`)) {
      items.push({ path, source: `${states.get(folder)}/${name}` });
    }
  }
  return (volumeOnly) => undoButton(() => restore({ items, volumeOnly }, what));
}

async function presentState(path: string): Promise<string | undefined> {
  // Whatever the reason is, the deletion goes on without an Undo.
  const response = await request(apiUrl("history", { path })).catch(() => undefined);
  return (await response?.json())?.versions[0]?.source;
}
