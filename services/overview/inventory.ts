/**
 * The inventory of everything on a node that holds users' data, each with the evidence for its backup. An item starts without
 * any: the absence of complaints proves nothing. See docs/design/status.md.
 */
import type { VolumeHealth } from "../advice/mod.ts";
import { keptBackCount } from "../folders/folder_verdict.ts";
import type { FolderRow } from "../folders/settings.ts";
import type { VaultRow } from "../vaults/mod.ts";
import type { Facts } from "./facts.ts";
import type { Evidence, Item } from "./line.ts";
import type { Verdicts } from "./verdicts.ts";

type Backup = Pick<Item, "backup" | "evidence" | "except">;
const NONE: Backup = { backup: "none" };
const UNCONFIRMED: Backup = { backup: "unconfirmed" };

export function inventoryOf(facts: Facts, verdicts: Verdicts): Item[] {
  const { folders = [], vaults = [], served = [], servers = [] } = facts;
  const synced = folders.map((row): Item => ({
    kind: "folder",
    name: row.folder,
    ...folderBackup(row, facts, verdicts),
  }));
  const lost = new Set(vaults.flatMap(({ lostFolders = [] }) => lostFolders).map(({ folder }) => folder));
  /** A path of the machine has the backup of the synced folder whose volume was found to have it. */
  function pathItem(kind: Item["kind"], name: string): Item {
    const folder = synced.find((one) => one.name === facts.syncedPaths?.get(name));
    if (folder === undefined) return { kind, name, ...NONE };
    return { kind, name, through: folder.name, backup: folder.backup, evidence: folder.evidence };
  }
  const written = new Set(servers.flatMap(({ writtenPaths }) => writtenPaths)).difference(new Set(served));
  return [
    ...volumesWithData(facts).map((name): Item => ({
      kind: "volume",
      name,
      ...volumeBackup(name, facts, verdicts.evidence),
    })),
    ...synced.filter(({ backup }, i) => backup !== "none" || !isEmpty(folders[i])),
    ...Array.from(lost, (name): Item => ({ kind: "lost-folder", name, ...NONE })),
    ...served.map((name) => pathItem("served-folder", name)),
    ...Array.from(written, (name) => pathItem("server-files", name)),
    ...servers.filter(({ hasState }) => hasState).map(({ name }): Item => ({
      kind: "server-state",
      name,
      ...NONE,
    })),
  ];
}

/** The volume that has a synced folder's path. */
export function volumeOfFolder({ health }: Facts, folder: string): VolumeHealth | undefined {
  return health?.volumes.find(({ folders }) => folders?.includes(folder));
}

/** A volume that cannot be measured counts as having data. One that is still arriving has none of its own. */
function volumesWithData(facts: Facts): string[] {
  const { health, mesh, volumes = [], unmounted = [], vaults = [] } = facts;
  const isArriving = (name: string) =>
    mesh?.volumes.some(({ here }) => here?.name === name && here.state === "arriving");
  const all = new Set([
    ...health?.volumes.map(({ name }) => name) ?? [],
    ...volumes,
    ...unmounted.filter((name) => !isArriving(name)),
    ...vaults.map(({ volume }) => volume),
  ]);
  return [...all].filter((name) => healthOf(facts, name)?.names !== 0);
}

function isEmpty(row: FolderRow): boolean {
  return row.state === "synced" && row.files === 0 && keptBackCount(row) === 0;
}

function volumeBackup(name: string, facts: Facts, sound: readonly VaultRow[]): Backup {
  const { outerBackups, hasLocalFiles } = healthOf(facts, name) ?? {};
  const except: Item["except"] = hasLocalFiles ? ["local-folders"] : [];
  if (outerBackups?.elsewhere.count !== 0) return withExceptions(ownBackup(name, facts, sound), except);
  const outer = outerBackups.folders.map((one) => outerBackup(one.outer, facts, sound));
  // The volume is as well backed up as the worst of its parts.
  const worst = outer.find(({ evidence }) => !evidence) ??
    outer.reduce((a, b) => a.evidence!.time <= b.evidence!.time ? a : b);
  const isPartial = outerBackups.folders.some(({ leftOut }) => leftOut.count > 0);
  return withExceptions(worst, isPartial ? [...except, "left-out-files"] : except);
}

/** The backup of a volume in its own vaults. */
function ownBackup(name: string, facts: Facts, sound: readonly VaultRow[]): Backup {
  const measured = healthOf(facts, name);
  // The vault that takes evicted contents is a backup too, if a synced folder still has them.
  const isBackup = ({ volume, sameAs, takesEvicted }: VaultRow) =>
    volume === name && !sameAs && (!takesEvicted || measured?.hasAllInFolders);
  if (!facts.vaults?.some(isBackup)) return NONE;
  if (measured?.hasStuckWrites || measured?.isBlocked) return UNCONFIRMED;
  const [latest] = sound.filter(isBackup).map(({ vault, time }): Evidence => ({ vault, time: time! }))
    .sort((a, b) => b.time.localeCompare(a.time));
  return latest ? { backup: "confirmed", evidence: latest } : UNCONFIRMED;
}

function outerBackup(
  outer: { folder: string; volume: string },
  facts: Facts,
  sound: readonly VaultRow[],
): Backup {
  const { backup, evidence } = ownBackup(outer.volume, facts, sound);
  return { backup, evidence: evidence && { ...evidence, backupFolder: outer.folder } };
}

function folderBackup(row: FolderRow, facts: Facts, { folders, evidence: sound }: Verdicts): Backup {
  const volume = volumeOfFolder(facts, row.folder);
  if (volume === undefined) return UNCONFIRMED;
  const nested = volume.outerBackups?.folders.find(({ folder }) => folder === row.folder);
  const stored = nested ? outerBackup(nested.outer, facts, sound) : ownBackup(volume.name, facts, sound);
  if (stored.backup !== "confirmed") return stored;
  if (folders.get(row)?.state.kind !== "synced") return UNCONFIRMED;
  const except: NonNullable<Item["except"]>[number][] = [];
  if (nested?.leftOut.count) except.push("left-out-files");
  if (row.ignoredByInner?.length) except.push("ignored-files");
  // A backup around the folder reads the disk itself.
  if (!nested && keptBackCount(row) > 0) except.push("unsent-changes");
  if (row.problems.count > (row.harmlessMounts ?? 0) || row.linkedFolders) except.push("skipped-files");
  return withExceptions(stored, except);
}

function withExceptions(backup: Backup, except: Item["except"]): Backup {
  return backup.backup === "confirmed" && except?.length ? { ...backup, except } : backup;
}

function healthOf({ health }: Facts, volume: string): VolumeHealth | undefined {
  return health?.volumes.find(({ name }) => name === volume);
}
