import type { Backups } from "../backups.ts";
import type { Caches } from "../cache/caches.ts";
import type { Discovery } from "../discovery.ts";
import type { LastCopyGuard } from "../guard/last_copy_guard.ts";
import type { Aliases } from "../identity/aliases.ts";
import type { Restores } from "../restores.ts";
import type { VaultsHost } from "../vaults_host.ts";

/** The parts of a node's vaults that the commands of `/vaults.ctl` work on. */
export interface VaultParts {
  readonly host: VaultsHost;
  readonly backups: Backups;
  readonly aliases: Aliases;
  readonly caches: Caches;
  readonly discovery: Discovery;
  readonly guard: LastCopyGuard;
  readonly restores: Restores;
  /** Aborts when the node stops. */
  readonly stopped: AbortSignal;
}
