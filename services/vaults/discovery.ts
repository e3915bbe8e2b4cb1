import { orAborted } from "../../lib/async/or_aborted.ts";
import { folderName } from "./store/mod.ts";
import type { BackupFile } from "./backup_file.ts";
import { connect, shareOf, vaultsThere } from "./locations.ts";
import type { VaultsHost } from "./vaults_host.ts";
import type { Backups } from "./backups.ts";

/** A vault node whose disk hangs must not hold up the commands for other vaults. */
const ANSWER_MS = 15_000;

/** Finds the node's shared volumes on the vault nodes of its mesh. */
export class Discovery {
  #isDue = false;

  constructor(readonly host: VaultsHost, readonly backups: Backups, readonly stopped: AbortSignal) {}

  now(): Promise<void> {
    return this.backups.turn.run(() => this.#discover());
  }

  /** Looks in the background, unless a look is already waiting for its turn. */
  soon(): void {
    if (this.#isDue || this.stopped.aborted) return;
    this.#isDue = true;
    this.now().catch(this.host.onError);
  }

  /** Begins to use the vaults in which another holder has stored one of this node's shared volumes. */
  async #discover(): Promise<void> {
    const mesh = this.host.mesh();
    const signal = this.stopped;
    this.#isDue = false;
    for (const node of vaultsThere(mesh)) {
      const place = { node };
      const files = Object.values(mesh!.settings.copies).flatMap(({ name }): BackupFile[] => {
        const share = shareOf(mesh, name);
        if (!share?.holders.has(mesh!.kept.key)) return [];
        return [{
          volume: name,
          id: share.volume,
          place,
          folder: folderName(share.id),
          memory: { admitted: [] },
        }];
      }).filter((file) => !this.backups.get(file));
      // A vault that cannot be reached is asked again later.
      const store = files.length > 0 && await connect(this.host, place, signal).catch(() => undefined);
      if (!store) continue;
      for (const file of files) {
        const heads = await orAborted(
          store.heads(file.folder),
          AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]),
        ).catch(() => []);
        if (heads.length > 0) this.backups.enter(file);
      }
      store.close();
    }
  }
}
