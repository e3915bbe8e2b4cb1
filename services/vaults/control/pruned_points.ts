import type { Point } from "../head/mod.ts";
import { incarnationOf, runJob } from "../job/mod.ts";
import type { Command } from "./commands.ts";
import type { VaultParts } from "./vault_parts.ts";

/** The restore points that `prune` would delete. */
export async function prunedPoints(
  vaults: VaultParts,
  command: Command<"preview-prune">,
  signal: AbortSignal,
): Promise<Point[]> {
  const { volume, shortens, points } = command;
  const [backup] = vaults.backups.named(command, false);
  const replica = await vaults.host.volumes.store(volume);
  return await backup.betweenUpdates(async () => {
    const { vault, job: { secrets } } = await backup.access.openToRead(replica, signal);
    try {
      const job = {
        secrets,
        shortens,
        points,
        retention: replica.retention,
        incarnation: incarnationOf(replica),
      };
      return await runJob("previewPrune", job, { store: vault, signal });
    } finally {
      vault.close();
    }
  });
}
