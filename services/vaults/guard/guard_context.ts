import type { Backup } from "../backup/backup.ts";
import type { VaultsHost } from "../vaults_host.ts";

/** The parts of the node from which the guard for the last copy gathers its facts. */
export interface GuardContext {
  readonly host: VaultsHost;
  /** Includes the removed backups, which can still be dropped. */
  readonly backups: () => readonly Backup[];
  readonly stop: AbortSignal;
}
