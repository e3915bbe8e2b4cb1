import { addExclusions } from "../../../lib/backup_exclusions.ts";
import { ignoreErrno, isWithin, reasonOf } from "../../../os/mod.ts";
import { readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { spellingsOf } from "../spellings.ts";
import type { Declared } from "./nested_folders.ts";
import {
  forgetFormerExclusions,
  formerExclusions,
  isFormerBackupOf,
  markFormerBackup,
  noteFilledFolder,
  unmarkFormerBackup,
} from "./former_backup.ts";
import { volumeAt } from "../namespace_access.ts";
import type { NodeFoldersOptions } from "../options.ts";
import type { FolderEntry } from "../settings.ts";
import { type Coverage, hasFiles } from "../sync/mod.ts";

type Backup = FolderEntry["backup"];

/** Decides which of a node's folders are backup folders, and whether a new folder continues an earlier backup. */
export class BackupFolders {
  readonly #options: NodeFoldersOptions;
  /** The folders with which `lux9 vault add --take-over` has continued a backup. */
  readonly #takenOver = new Set<string>();

  constructor(options: NodeFoldersOptions) {
    this.#options = options;
  }

  noteTakeOver(folder: string): void {
    this.#takenOver.add(folder);
  }

  /** The backup settings that a new folder of `volume` gets without asking for any, since it continues a backup. */
  async inherited(volume: string, entry: FolderEntry): Promise<Backup> {
    const { vaults } = this.#options;
    const lost = await vaults.lostSettings?.(volume, entry);
    if (lost) return lost;
    return vaults.awaitsFolder?.(volume) || await this.#continuesBackup(entry) ? {} : undefined;
  }

  /**
   * Completes the backup settings of a folder that is added to `volume`, or whose entry `before` changes. The caller runs `commit`
   * once lux9.yaml has these settings.
   */
  async prepare(
    volume: string,
    folder: string,
    before: FolderEntry | undefined,
    backup: Backup,
  ): Promise<{ backup: Backup; commit(): Promise<void> }> {
    const directory = this.#directoryOf(volume);
    // A backup that is continued must not upload what it has always left out.
    const isContinued = backup !== undefined && !before?.backup;
    if (isContinued) backup = { ...backup, ...addExclusions(await formerExclusions(directory), backup!) };
    const isFilled = !before && !this.#takenOver.has(folder) &&
      await isFormerBackupOf(directory, folder) && !await hasFiles(folder);
    const commit = async () => {
      if (isContinued) await forgetFormerExclusions(directory);
      if (!before && (isFilled || backup)) await noteFilledFolder(directory, isFilled);
    };
    return { backup, commit };
  }

  /** A folder that takes its backup's files in place of its own is from then on like one that the backup has filled. */
  async noteReverted({ path }: FolderEntry): Promise<void> {
    const volume = await volumeAt(this.#options, path);
    if (volume !== undefined) await noteFilledFolder(this.#directoryOf(volume), true);
  }

  /** How vaults cover the folder `own`, by itself or by one of the `declared` backup folders around it. */
  async coverageOf({ entry: own, real }: Declared, declared: readonly Declared[]): Promise<Coverage> {
    const { vaults } = this.#options;
    const spellings = spellingsOf(real, declared.length > 1 ? readMounts() : []);
    const around = declared
      .filter((other) =>
        other.entry !== own && other.entry.backup && spellings.some((path) => isWithin(path, other.real))
      )
      .map(({ entry }) => entry);
    const coverage = {
      isBackedUp: false,
      excludesCaches: false,
      isExclusive: false,
      isOneWay: await this.#isOneWay(own),
      isTakenOver: this.#takenOver.has(own.folder),
    };
    for (const entry of [own, ...around]) {
      const { path, direction, backup } = entry;
      const volume = await volumeAt(this.#options, path);
      if (direction === "receive-only" || volume === undefined || !vaults.hasVault?.(volume)) continue;
      coverage.isBackedUp = true;
      if (backup?.excludeCaches) coverage.excludesCaches = true;
      if (entry === own && backup && !backup.twoWay) coverage.isExclusive = !vaults.isShared!(volume);
    }
    return coverage;
  }

  /** Whether this is a backup folder that no other machine may change. Sharing its volume is the consent that they do. */
  async #isOneWay({ path, direction, backup }: FolderEntry): Promise<boolean> {
    if (!backup || backup.twoWay || direction === "receive-only") return false;
    const { vaults, copyOf } = this.#options;
    const volume = await volumeAt(this.#options, path);
    return volume !== undefined && !vaults.isShared?.(volume) && copyOf(volume) === undefined;
  }

  /**
   * Whether a folder that is being added becomes the backup folder of a volume that has had one. An empty folder is filled as an
   * ordinary one, unless the backup has exclusions: the volume would then take the excluded files before a takeover.
   */
  async #continuesBackup(entry: FolderEntry): Promise<boolean> {
    const volume = await volumeAt(this.#options, entry.path);
    if (volume === undefined) return false;
    const directory = this.#directoryOf(volume);
    if (!await isFormerBackupOf(directory, entry.folder) || !await this.#isOneWay({ ...entry, backup: {} })) {
      return false;
    }
    const { exclude, excludeCaches } = await formerExclusions(directory);
    return exclude !== undefined || excludeCaches === true || await hasFiles(entry.folder);
  }

  /** Marks the volume of a backup folder that is removed, or ends the mark of a volume that gets a folder. */
  async updateMark(entry: FolderEntry, change: "added" | "removed"): Promise<void> {
    const { folder, path } = entry;
    if (change === "removed") this.#takenOver.delete(folder);
    try {
      const volume = await volumeAt(this.#options, path);
      if (volume === undefined) return;
      if (change === "added") await unmarkFormerBackup(this.#directoryOf(volume));
      else if (await this.#isOneWay(entry)) {
        await ignoreErrno(["ENOENT"], markFormerBackup(this.#directoryOf(volume), folder));
      }
    } catch (thrown) {
      // A full disk must not keep a folder from being removed.
      this.#options.onError(folder, path, reasonOf(thrown));
    }
  }

  #directoryOf(volume: string): string {
    return `${this.#options.volumes.folder}/${volume}`;
  }
}
