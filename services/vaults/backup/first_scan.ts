/** A restore would take a part of a folder for all of it. So a backup gets its first restore point only once its folders are scanned. */
import { orAborted } from "../../../lib/async/or_aborted.ts";
import type { Gap } from "../../../lib/stages/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import type { VaultsHost } from "../vaults_host.ts";

interface ScannedBackup {
  readonly file: BackupFile;
  readonly isFirstUpload: boolean;
  save(changes: Pick<BackupFile, "awaitedScans">): Promise<void>;
}

export class FirstScans {
  readonly #running = new Set<Promise<void>>();

  constructor(readonly host: VaultsHost, readonly backup: ScannedBackup, readonly signal: AbortSignal) {}

  /** Counts a scan as running until it has ended. Its error is ignored here, since `check` refuses a folder that was not scanned. */
  hold(scan: Promise<unknown>): Promise<void> {
    const ended: Promise<void> = scan.catch(() => {}).then(() => void this.#running.delete(ended));
    this.#running.add(ended);
    return ended;
  }

  /** Resolves when the scans that run now have ended. Undefined if none runs. */
  running(): Promise<unknown> | undefined {
    return this.#running.size > 0 ? Promise.all(this.#running) : undefined;
  }

  /** After a scan that left these gaps, stops waiting for the folders that it went through. */
  async ended(gaps: readonly Gap[]): Promise<void> {
    const stopped = gaps.filter(({ state }) => state !== "incomplete" && state !== "held");
    const declared = await this.host.declaredFolders(this.backup.file.volume);
    await this.#keepAwaited((folder) =>
      stopped.some(({ name }) => name === folder) || !declared.some((one) => one.folder === folder)
    );
  }

  /** Throws while a folder's first scan is paused or has failed. */
  async check(store: VolumeStore): Promise<void> {
    const { backup } = this;
    // The scan of a volume with a cache limit may itself wait for an update.
    if (!backup.file.awaitedScans || !backup.isFirstUpload || store.cache.isBounded) return;
    const reports = await orAborted(this.host.folderReports(backup.file.volume, []), this.signal);
    await this.#keepAwaited((folder) => !reports.some(({ root, isScanned }) => root === folder && isScanned));
    const [folder] = backup.file.awaitedScans ?? [];
    if (folder === undefined) return;
    const remedy = reports.some(({ root }) => root === folder)
      ? "see lux9 folder ls. The node continues by itself when the folder does"
      : "it is not synced now. Repeat lux9 vault add, or end this backup with lux9 vault rm";
    throw new NineError(
      "EAGAIN",
      `The vault has no restore point yet, because ${folder} has not been scanned to its end: ${remedy}`,
    );
  }

  async #keepAwaited(isUnscanned: (folder: string) => boolean): Promise<void> {
    const before = this.backup.file.awaitedScans ?? [];
    const left = before.filter(isUnscanned);
    if (left.length === before.length) return;
    await this.backup.save({ awaitedScans: left.length > 0 ? left : undefined });
  }
}
