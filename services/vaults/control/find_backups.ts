import type { BackupExclusions } from "../../../lib/backup_exclusions.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { connect, locationOf } from "../locations.ts";
import { peekSignedHead } from "../peek_head.ts";
import type { VaultsHost } from "../vaults_host.ts";
import type { Command } from "./commands.ts";
import type { VaultParts } from "./vault_parts.ts";

/** A volume in a vault that no folder of this node is synced with. */
export interface FoundBackup {
  /** Its folder in the vault, which `lux9 vault restore` takes in place of the name. */
  readonly id: string;
  readonly name: string;
  /** The date of its latest state. */
  readonly time: string;
  /** The machine that backs up a folder there. */
  readonly machine?: string;
  readonly isOfThisHostName: boolean;
  /** That machine's exclusions. A head that 0.4.0 has stored lacks them. */
  readonly exclusions?: BackupExclusions;
  /** A mesh stored it. */
  readonly isShared?: boolean;
  /** The name of the volume on this node, if it has been restored here. */
  readonly volume?: string;
}

/** The answer to `find`. */
export interface FoundBackups {
  readonly backups: readonly FoundBackup[];
  /** The number of backups that the key does not open. Without a paper key, only those of this node open. */
  readonly unopened: number;
  /** The exclusions that the vault has recorded for those volumes of this node that have a folder, but do not use this vault yet. */
  readonly exclusions?: readonly { readonly volume: string; readonly exclusions: BackupExclusions }[];
}

/** Finds the backups that a folder of this node could continue. It reads only their heads. */
export async function findBackups(
  { host, backups: own }: VaultParts,
  { vault, paperKey }: Command<"find">,
  signal: AbortSignal,
): Promise<FoundBackups> {
  const place = locationOf(host, vault);
  const backups: FoundBackup[] = [];
  let unopened = 0;
  // A vault node stores only shared volumes, which are continued by lux9 subscribe.
  if ("node" in place) return { backups, unopened };
  const store = await connect(host, place, signal);
  const folders = await ignoreErrno(["ENOENT"], orAborted(store.folders(), signal))
    .finally(() => store.close());
  const exclusions: NonNullable<FoundBackups["exclusions"]>[number][] = [];
  let volumes: Map<string, string> | undefined;
  for (const folder of folders ?? []) {
    const used = own.get({ place, folder })?.file;
    if (used && (await host.foldersOf(used.volume)).length > 0) continue;
    const file = used ?? { volume: "", id: "", place, folder, memory: { admitted: [] } };
    const keys = paperKey === undefined ? { secrets: await own.accessTo(file).secrets() } : { paperKey };
    const head = (await peekSignedHead(host, file, keys, signal))?.head;
    if (head === undefined && used === undefined) unopened++;
    if (head?.checkpoint === undefined) continue;
    volumes ??= await volumesById(host);
    const volume = volumes.get(head.volume);
    if (volume !== undefined && (await host.foldersOf(volume)).length > 0) {
      if (head.source?.exclusions) exclusions.push({ volume, exclusions: head.source.exclusions });
      continue;
    }
    const machine = head.source?.node;
    backups.push({
      id: folder,
      name: head.name,
      time: new Date(head.time * 1000).toISOString(),
      machine,
      isOfThisHostName: machine === Deno.hostname() || machine === (host.mesh()?.kept.self?.name ?? ""),
      exclusions: head.source?.exclusions,
      isShared: head.isShared,
      volume,
    });
  }
  return { backups, unopened, exclusions };
}

async function volumesById(host: VaultsHost): Promise<Map<string, string>> {
  const names = new Map<string, string>();
  for (const name of host.volumeNames()) {
    // A volume that does not open cannot continue a backup, and its status says why.
    const store = await host.volumes.store(name).catch(() => undefined);
    if (store) names.set(String(store.index.meta("volume")), name);
  }
  return names;
}
