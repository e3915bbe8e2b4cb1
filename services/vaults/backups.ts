import { Serial } from "../../lib/async/serial.ts";
import { Errno, errnoOf, ignoreErrno, NineError, replaceFile } from "../../os/mod.ts";
import { newSecret, pemOf, secretInPem } from "../../lib/signing/mod.ts";
import { Backup } from "./backup/backup.ts";
import { type BackupFile, backupName, readBackup } from "./backup_file.ts";
import { isSameLocation, nameOf } from "./locations.ts";
import { sourceFolders } from "./backup/source_folders.ts";
import { VaultAccess } from "./backup/vault_access.ts";
import type { VaultsHost } from "./vaults_host.ts";
import type { Command } from "./control/commands.ts";

/** The backups of a node: one for each pair of a volume and a vault. */
export class Backups {
  /** Backups are made and removed one at a time. */
  readonly turn: Serial = new Serial();
  readonly #backups = new Map<string, Backup>();
  readonly #unread = new Set<string>();
  #secret: Promise<Uint8Array> | undefined;

  /** `onStored` is called when more of a bounded volume may be safe in a vault. */
  constructor(readonly host: VaultsHost, readonly onStored: (volume: string) => void) {}

  /** Starts the backups that the home has. */
  async load(): Promise<void> {
    const links = `${this.host.folder}/links`;
    for (const { name } of await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(links))) ?? []) {
      this.#unread.add(name);
    }
    for (const failure of await this.loadUnread()) this.host.onError(failure);
  }

  /** Starts the backups whose settings have not been read yet. Returns the errors of those that still cannot be read. */
  async loadUnread(): Promise<unknown[]> {
    const failures: unknown[] = [];
    for (const name of this.#unread) {
      try {
        const file = await ignoreErrno(
          ["ENOENT", "ENOTDIR"],
          readBackup(`${this.host.folder}/links/${name}`),
        );
        if (file?.memory.head && !file.isRemoved) {
          // A link that 0.4.0 has stored has no list of folders, and its folder may have left lux9.yaml by now.
          file.sources ??= sourceFolders([], await this.host.formerBackupFolders(file.volume));
        }
        if (this.#unread.delete(name) && file && !this.get(file)) this.enter(file);
      } catch (thrown) {
        // Reading damaged settings again would not help.
        if (errnoOf(thrown) === Errno.EINVAL) this.#unread.delete(name);
        failures.push(thrown);
      }
    }
    return failures;
  }

  /** Includes the removed ones. */
  get all(): Backup[] {
    return [...this.#backups.values()];
  }

  get active(): Backup[] {
    return this.all.filter(({ file }) => !file.isRemoved);
  }

  get(file: Pick<BackupFile, "place" | "folder">): Backup | undefined {
    return this.#backups.get(backupName(file));
  }

  named({ volume, vault }: Pick<Command<"rm">, "volume" | "vault">, withRemoved: boolean): Backup[] {
    const backups = this.all.filter(({ name, file }) =>
      file.volume === volume && (withRemoved || !file.isRemoved) &&
      (name === vault.name || isSameLocation(file.place, { path: vault.path ?? "" }))
    );
    if (backups.length === 0) {
      throw new NineError("ENOENT", `${volume} has no vault ${vault.name}: see lux9 vault ls`);
    }
    return backups;
  }

  /** The keys and rights that a backup would have, without entering it. */
  accessTo(file: BackupFile): VaultAccess {
    const work = `${this.host.folder}/links/${backupName(file)}`;
    const facts = { file, name: nameOf(this.host, file.place), work, isClaimed: false };
    return new VaultAccess(this.host, facts, () => this.#homeSecret());
  }

  enter(file: BackupFile, starts = true): Backup {
    const name = backupName(file);
    const backup = new Backup(
      this.host,
      `${this.host.folder}/links/${name}`,
      file,
      () => this.#homeSecret(),
      () => this.onStored(file.volume),
    );
    this.#backups.set(name, backup);
    if (starts && !file.isRemoved) backup.start();
    return backup;
  }

  /** The memory stays, so that an old state is still noticed if the vault is added again. */
  async leave(backup: Backup): Promise<void> {
    await backup.stop(false);
    await backup.save({ isRemoved: true });
  }

  async forget(backup: Backup): Promise<void> {
    await backup.stop(false);
    this.#backups.delete(backupName(backup.file));
    await ignoreErrno(["ENOENT"], Deno.remove(backup.work, { recursive: true }));
  }

  #homeSecret(): Promise<Uint8Array> {
    const path = `${this.host.folder}/key`;
    return this.#secret ??= ignoreErrno(["ENOENT"], Deno.readTextFile(path)).then(async (pem) => {
      if (pem === undefined) await replaceFile(path, pem = pemOf(newSecret()));
      return secretInPem(pem);
    }).catch((thrown) => (this.#secret = undefined, Promise.reject(thrown)));
  }
}
