/** Carries the new and temporary files of `files` through a swap, so that an open editor neither blocks it nor loses a save. */
import type { Nodes } from "./nodes.ts";
import { TemporaryStore } from "./temporary_store.ts";

export type UnsavedFiles = Pick<Nodes, "unsaved" | "movedIds" | "failedSaves">;

/** The property under which a server of `files` has them. It survives `{ ...server }`. */
export const UNSAVED = Symbol("unsaved files");

type Carrier = { [UNSAVED]?: Nodes };

export function unsavedFilesOf(server: object): UnsavedFiles | undefined {
  const own = (server as Carrier)[UNSAVED];
  if (!own?.unsaved.size) return undefined;
  return { unsaved: own.unsaved, movedIds: own.movedIds, failedSaves: own.failedSaves };
}

export function restoreUnsavedFiles(server: object, files: UnsavedFiles | undefined): void {
  const own = (server as Carrier)[UNSAVED];
  if (own) Object.assign(own, files);
}

/** Gives a server the temporary files of its last run, and stores new ones from now on. */
export function keepTemporaryFiles(server: object, stateFolder: string): void {
  const own = (server as Carrier)[UNSAVED];
  if (!own) return;
  own.temporaryStore = new TemporaryStore(stateFolder);
  for (const [slot, file] of own.temporaryStore.load()) own.unsaved.set(slot, file);
}
