import { errnoOf, ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import { type Gap, STALL_MS } from "../../../lib/stages/mod.ts";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { type VaultRow, withGaps } from "../vault_row.ts";
import type { Backup, Request } from "../backup/backup.ts";
import { type BackupFailure, backupFailureOf } from "../backup/backup_row.ts";
import { unfinishedWarnings } from "../unfinished_warnings.ts";
import type { Command } from "./commands.ts";
import type { VaultParts } from "./vault_parts.ts";

const LOOK_MS = 500;

/** Updates the vaults of one volume, or of all. */
export async function syncVaults(
  vaults: VaultParts,
  { volume, heals, onlyLists }: Command<"sync">,
  signal: AbortSignal,
): Promise<(VaultRow & { incidents: string[] })[]> {
  const [unread] = await vaults.backups.loadUnread();
  await vaults.discovery.now();
  const backups = vaults.backups.active.filter(({ file }) => volume === undefined || file.volume === volume);
  if (backups.length === 0 && !unread) {
    throw new NineError(
      "ENOENT",
      `${volume ?? "This node"} has no vault: lux9 vault add VOLUME DIR makes one`,
    );
  }
  const usual = onlyLists ? { audit: 0 } : {};
  const flushes = new Map<string, Promise<Gap[]>>();
  const results = await Promise.all(backups.map(async (backup) => ({
    backup,
    ...await flushAndSync(vaults, backup, heals ? { audit: Infinity } : usual, signal, flushes),
  })));
  if (unread) {
    throw new NineError(
      errnoOf(unread),
      `A vault was left out, since its settings cannot be read: ${reasonOf(unread)}`,
    );
  }
  await vaults.aliases.survey({ again: true });
  return results.map(({ backup, incidents, gaps, trouble }) => {
    const row = vaults.aliases.rowOf(backup);
    // A retry may have begun meanwhile, and its row must not make this attempt look like a success.
    const hidesError = ["working", "behind", "current"].includes(row.state);
    return withGaps({ ...row, ...hidesError && trouble, incidents }, gaps);
  });
}

interface SyncOutcome {
  readonly incidents: string[];
  /** The stages that have kept back changes from before the call. */
  readonly gaps: Gap[];
  /** Why the update failed, and whether the vault lacked changes when it began. */
  readonly trouble?: BackupFailure;
  readonly hadChanges?: boolean;
}

/** Brings the changes so far from a volume's folders into one vault. `flushes` lets the vaults of a volume share one scan. */
export async function flushAndSync(
  vaults: VaultParts,
  backup: Backup,
  request: Request,
  signal: AbortSignal,
  flushes: Map<string, Promise<Gap[]>> = new Map(),
): Promise<SyncOutcome> {
  const { volume } = backup.file;
  const before = await flushes.getOrInsertComputed(
    volume,
    () => retryEviction(vaults, volume).then(() => vaults.host.flush(volume, signal)),
  );
  let hadChanges = true;
  try {
    const store = await backup.replica();
    const heads = store?.index.heads();
    hadChanges = await backup.lacksChanges();
    const { incidents, gaps } = await unlessBlocked(store, backup.sync(request));
    // A thin folder fetches the vault's new files only now, and the user may unplug the vault next.
    const hasNews = store?.thin.isOn && store.index.heads() !== heads;
    const folders = hasNews && before.length === 0 ? await vaults.host.flush(volume, signal) : before;
    const unfinished = await unfinishedWarnings(vaults.host, volume);
    return { incidents: [...incidents, ...unfinished], gaps: [...folders, ...gaps] };
  } catch (thrown) {
    return { incidents: [], gaps: before, trouble: backupFailureOf(thrown), hadChanges };
  }
}

/** An update waits for the volume's Worker, which the vault's watchdog does not see. It goes on after the command has failed. */
async function unlessBlocked<T>(store: VolumeStore | undefined, update: Promise<T>): Promise<T> {
  const blocked = Promise.withResolvers<never>();
  using _look = setInterval(() => {
    if (!store?.state.isBlocked) return;
    const reason = `The volume has made no progress for more than ${STALL_MS / 1000} s: check its disk`;
    blocked.reject(new NineError("ETIMEDOUT", reason));
  }, LOOK_MS);
  return await Promise.race([update, blocked.promise]);
}

/** If the vault that takes evicted contents hangs, its own row says so, and the volume's other vaults go on. */
async function retryEviction({ backups, caches }: VaultParts, volume: string): Promise<void> {
  const claimed = backups.active.find(({ file, isClaimed }) => file.volume === volume && isClaimed);
  const retry = caches.retry(volume);
  await (claimed ? ignoreErrno(["ETIMEDOUT"], claimed.watchdog.orStalled(retry)) : retry);
}

/** Raises a vault's format, or deletes restore points. */
export async function changePoints(
  vaults: VaultParts,
  command: Command<"upgrade" | "prune">,
): Promise<VaultRow & { incidents: string[] }> {
  const [backup] = vaults.backups.named(command, false);
  const before = await vaults.host.flush(command.volume, vaults.stopped);
  const { incidents, gaps } = command.do === "upgrade"
    ? await backup.upgrade()
    : await backup.sync({ prunes: command.prunes, checkpoints: "now" });
  return withGaps({ ...vaults.aliases.rowOf(backup), incidents }, [...before, ...gaps]);
}
