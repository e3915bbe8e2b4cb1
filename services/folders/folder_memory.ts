import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { reasonOf } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { encryptionOf } from "./encryption_of.ts";
import {
  directoryIdOf,
  isSameFolder,
  knownFolders,
  lastRemoved,
  writeKnownFolders,
} from "./known_folders.ts";
import { volumeAt } from "./namespace_access.ts";
import type { NodeFoldersOptions } from "./options.ts";
import type { FolderEntry } from "./settings.ts";

/** A folder that has left lux9.yaml. It has no `store` while its volume is not served. */
export interface RemovedFolder {
  readonly entry: FolderEntry;
  readonly store?: VolumeStore;
}

/** Keeps the volumes' lists of known folders in step with lux9.yaml. Failures are only reported, so that a full disk stops no folder. */
export class FolderMemory {
  readonly #options: NodeFoldersOptions;

  constructor(options: NodeFoldersOptions) {
    this.#options = options;
  }

  /** Lists a folder of lux9.yaml with its settings. `isSynced`: the directory at its path is known to be the synced one. */
  async note(
    { paused: _, allowPlainCopy: _allowed, ...entry }: FolderEntry,
    isSynced = false,
  ): Promise<void> {
    const { folder, path } = entry;
    try {
      const volume = await volumeAt(this.#options, path);
      if (volume === undefined) return;
      const before = await knownFolders(this.#directoryOf(volume));
      const own = before.find((one) => isEntry(one.entry, entry) && !one.removed);
      const id = own?.id !== undefined && !isSynced ? own.id : await directoryIdOf(folder) ?? own?.id;
      // An encrypted folder looks plain while it is locked.
      const isEncrypted = own?.isEncrypted || encryptionOf(folder) === "encrypted";
      const known = { entry, ...id && { id }, ...isEncrypted && { isEncrypted } };
      if (isDeepStrictEqual(own, known)) return;
      const others = before.filter((one) => !isEntry(one.entry, entry));
      await writeKnownFolders(this.#directoryOf(volume), [known, ...others]);
    } catch (thrown) {
      this.#options.onError(folder, path, reasonOf(thrown));
    }
  }

  /** Marks the known folders that are not among those `declared` as removed, and returns them. */
  async noteRemovals(declared: readonly FolderEntry[]): Promise<RemovedFolder[]> {
    const { volumes } = this.#options;
    const removed: RemovedFolder[] = [];
    for (const volume of volumes.names()) {
      try {
        const all = await knownFolders(this.#directoryOf(volume));
        const gone = all.filter((one) => !declared.some((entry) => isEntry(one.entry, entry)));
        // A volume that cannot be opened has a report of its own.
        const store = gone.length > 0 && volumes.served().includes(volume)
          ? await volumes.store(volume).catch(() => undefined)
          : undefined;
        removed.push(...gone.map(({ entry }) => ({ entry, store })));
        if (gone.every((one) => one.removed)) continue;
        for (const one of gone) one.removed ??= { ms: Date.now(), operation: store?.log.last ?? -1 };
        await writeKnownFolders(this.#directoryOf(volume), all);
      } catch (thrown) {
        this.#options.onError("rm", `/vol/${volume}`, reasonOf(thrown));
      }
    }
    return removed;
  }

  /** The settings that a folder had in this volume. They only keep files back, so a copy that has taken its place gets them too. */
  async formerEntry(volume: string, { folder, path }: FolderEntry): Promise<FolderEntry | undefined> {
    const id = await directoryIdOf(folder);
    const removed = (await knownFolders(this.#directoryOf(volume))).filter((one) => one.removed);
    const own = lastRemoved(
      removed.filter((one) => one.entry.folder === folder || isSameFolder(one, folder, id)),
    );
    if (own) return own.entry;
    // A move to another disk makes a new directory.
    const namesake = removed.find(({ entry }) =>
      entry.path === path && basename(entry.folder) === basename(folder)
    );
    return namesake && await directoryIdOf(namesake.entry.folder) === undefined ? namesake.entry : undefined;
  }

  #directoryOf(volume: string): string {
    return `${this.#options.volumes.folder}/${volume}`;
  }
}

function isEntry(a: FolderEntry, b: FolderEntry): boolean {
  return a.folder === b.folder && a.path === b.path;
}
