import { NineError } from "../../../os/mod.ts";
import type { Backup } from "../backup/backup.ts";
import type { Claim } from "../head/mod.ts";
import type { VaultsHost } from "../vaults_host.ts";
import type { HolderChange, Loss } from "./changes.ts";
import { findHolders } from "./find_holders.ts";
import type { GuardContext } from "./guard_context.ts";
import { lossesOf } from "./losses.ts";
import { remainingAccess } from "./remaining_access.ts";
import { shortClaim } from "./vault_holders.ts";

/**
 * Keeps a command from destroying or cutting off the last copy of a volume's contents.
 *
 * A replica need not store all contents. It may fetch them on demand, leave them in a thin folder, or evict them to a vault
 * to stay within a cache limit. So removing a vault, a node or a share can lose data that a replica still lists. Every such
 * change comes here first. `findHolders` gathers who has the contents, the pure `lossesOf` decides what the change would
 * lose, and this class refuses or warns.
 */
export class LastCopyGuard implements GuardContext {
  constructor(
    readonly host: VaultsHost,
    readonly backups: () => readonly Backup[],
    readonly stop: AbortSignal,
  ) {}

  /** The data that the change would make unreachable, and the backups that a removed member could still read. */
  async preview(change: HolderChange): Promise<Loss[]> {
    const losses = (await findHolders(this, change)).flatMap((holders) => lossesOf(change, holders));
    if (change.kind === "mesh") losses.push(...remainingAccess(change.words, this.host, this.backups()));
    return losses;
  }

  /** Throws EBUSY if the change is refused. Otherwise it logs the warnings, for clients that ask for no preview. */
  async check(change: HolderChange): Promise<void> {
    this.#enforce(await this.preview(change));
  }

  /**
   * Checks the deletion of a backup, in two steps. Another replica can claim the vault until the deletion has locked it. So
   * this call refuses only for other reasons, and the returned function judges the claims that were read under the lock.
   */
  async checkDrop({ name, file: { volume } }: Backup): Promise<(claims: readonly Claim[]) => void> {
    const change = { kind: "drop-vault", volume, vault: name } as const;
    const [holders] = await findHolders(this, change);
    const lossesWith = (claims: readonly Claim[]) => {
      const vaults = holders.vaults.map((vault) =>
        vault.name === name ? { ...vault, claims: claims.map(shortClaim) } : vault
      );
      return lossesOf(change, { ...holders, vaults });
    };
    this.#enforce(lossesWith([]).filter(({ isRefused }) => isRefused));
    return (claims) => this.#enforce(lossesWith(claims));
  }

  #enforce(losses: readonly Loss[]): void {
    const refused = losses.find(({ isRefused }) => isRefused);
    if (refused) throw new NineError("EBUSY", refused.text);
    for (const { text } of losses) this.host.onError(new NineError("EBUSY", text));
  }
}
