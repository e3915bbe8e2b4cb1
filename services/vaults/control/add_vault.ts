import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { ignoreErrno, NineError } from "../../../os/mod.ts";
import { DiskGate, folderName } from "../store/mod.ts";
import type { Backup } from "../backup/backup.ts";
import type { BackupFile } from "../backup_file.ts";
import { connect, locationOf, shareOf } from "../locations.ts";
import { type VaultRow, withGaps } from "../vault_row.ts";
import { checkNotSynced } from "../check_not_synced.ts";
import type { Command, VaultArgument } from "./commands.ts";
import { recognize } from "../identity/recognize.ts";
import { checkMayReplaceKey, isOtherKey, type OtherVolumes, otherVolumesIn } from "./plan_new_key.ts";
import { watchForNews } from "./watch_for_news.ts";
import { displacedWarnings, takeoverKind } from "./later_changes.ts";
import { otherMachineWarnings } from "./other_machines.ts";
import { dropVault } from "./remove_vault.ts";
import { keyWarnings } from "./key_warnings.ts";
import type { Head } from "../head/mod.ts";
import { peekSignedHead } from "../peek_head.ts";
import { homePaper, isRetiredPaper, setHomePaper } from "../home_paper.ts";
import { unfinishedWarnings } from "../unfinished_warnings.ts";
import type { VaultParts } from "./vault_parts.ts";
import { accessTo } from "../../../mesh/membership/mod.ts";
import { noteNamedPath } from "../../folders/links/named_paths.ts";
import { realPath } from "../backup/file_system.ts";
import { checkMounted, checkOtherDisk, checkParent, sourcesOf } from "../backup/vault_disk.ts";

const TEMPORARY_KEYS =
  "The keys are temporary (AWS_SESSION_TOKEN), so backups stop when they expire. Run lux9 vault add again with keys that last";

const TAKEN_BACK =
  "This machine continues the backup again, and the other one stops writing to this vault. " +
  "lux9 vault history lists that machine's states as untrusted";

/** The answer to `plan`, which precedes `add`. */
export interface VaultPlan {
  /** Neither the vault nor this home has a paper key yet. */
  readonly needsKey: boolean;
  /** The vault has nothing of the volume yet. */
  readonly isEmpty?: boolean;
  /** The key that the user has entered is not the vault's, and would replace that. */
  readonly replacesKey?: boolean;
  /** For a new key: the volumes that keep their keys, and are missing from this node's list of vaults. */
  readonly others?: OtherVolumes;
}

/** Checks that a vault can be added, and tells whether that needs a new paper key. */
export async function planVault(
  vaults: VaultParts,
  command: Command<"plan">,
  signal: AbortSignal,
): Promise<VaultPlan> {
  const { volume, vault, paperKey } = command;
  const location = locationOf(vaults.host, vault);
  // The first call on the disk passes its gate, so that a share that hangs is noticed.
  if ("path" in location) await DiskGate.of(location.path).run(() => realPath(location.path));
  const file = await fileFor(vaults, volume, vault);
  const { place, folder } = file;
  if ("path" in place) {
    if (!await ignoreErrno(["ENOENT"], Deno.stat(`${place.path}/${folder}`))) {
      await checkMounted(place.path, vaults.backups.active.map(({ file }) => file));
      if (!command.allowsSameDisk) {
        await checkOtherDisk(place.path, await sourcesOf(vaults.host, volume, command.folder));
      }
    }
    await checkParent(place.path);
    await ignoreErrno(["EEXIST"], Deno.mkdir(place.path, { mode: 0o700 }));
  }
  const store = await connect(vaults.host, place, signal);
  try {
    const heads = await ignoreErrno(["ENOENT"], orAborted(store.heads(folder), signal)) ?? [];
    if (heads.length === 0) checkMayCreate(vaults, volume);
    const replacesKey = paperKey !== undefined &&
      await isOtherKey(vaults, file, paperKey, signal);
    const isNewKey = paperKey === undefined ? command.isNewKey : replacesKey;
    if (heads.length === 0 ? "node" in place : isNewKey) {
      await vaults.backups.accessTo(file).checkMayAdminister(signal);
    }
    const isKnown = vaults.backups.get({ place, folder })?.file.memory.head !== undefined;
    if (
      isNewKey && paperKey === undefined && heads.length > 0 && !isKnown && file.memory.head === undefined
    ) {
      await checkMayReplaceKey(vaults, file, signal);
    }
    const others = isNewKey ? await otherVolumesIn(vaults, store, file, signal) : undefined;
    return {
      others,
      replacesKey,
      isEmpty: heads.length === 0 && !isKnown,
      needsKey: heads.length === 0 && !isKnown && await homePaper(vaults.host.folder) === undefined,
    };
  } finally {
    store.close();
  }
}

/** Only a node that may change a volume can sign the first head of its vault. */
function checkMayCreate({ host }: VaultParts, volume: string): void {
  const mesh = host.mesh();
  const share = shareOf(mesh, volume);
  if (!mesh || !share || accessTo(share, mesh.kept.self!) === "write") return;
  throw new NineError(
    "EACCES",
    `This node only reads ${volume}, so it cannot start a vault for it. Run lux9 vault add on ${
      mesh.nameOf(share.sharer)
    }, ` +
      `or have an admin hand the volume over: lux9 share ${share.name} --owner ${mesh.kept.self!.name}`,
  );
}

/** `recipient` belongs to a paper key that the user has seen. Without `paperKey` it is new. */
export async function addVault(
  vaults: VaultParts,
  command: Command<"add">,
  folder?: string,
): Promise<VaultRow & { incidents: string[] }> {
  const { volume, vault, recipient, paperKey, takesOver, source, isWithoutMesh, renewsLocks, compresses } =
    command;
  const { backup, isNew } = await vaults.backups.turn.run(async () => {
    const file = { ...await fileFor(vaults, volume, vault, paperKey), ...folder && { folder } };
    const isUnconfirmed = paperKey !== undefined && !command.replacesKey;
    if (isUnconfirmed && await isOtherKey(vaults, file, paperKey, vaults.stopped)) {
      throw new NineError(
        "EEXIST",
        `That is not the paper key of ${volume} in ${vault.name}. Enter the vault's own key, or none. ` +
          "To replace the vault's key by this one, add --new-key. The old paper key then stops working",
      );
    }
    const before = vaults.backups.get(file);
    if (before && !before.file.isRemoved && before.file.volume === volume) {
      return { backup: before, isNew: false };
    }
    await before?.stop(false);
    // The vault may have been used under another address since it was removed here.
    const serialOf = ({ memory }: BackupFile) => memory.head?.serial ?? 0;
    const { memory, incarnation } = before && serialOf(before.file) >= serialOf(file) ? before.file : file;
    const otherDisks = before?.file.otherDisks;
    return { backup: vaults.backups.enter({ ...file, memory, incarnation, otherDisks }, false), isNew: true };
  });
  const isNewKey = recipient !== undefined && paperKey === undefined;
  const present = recipient === undefined ? undefined : await presentHead(vaults, backup);
  const former = present ?? backup.file.memory.head;
  const isReplaced = !isNewKey && present !== undefined && present.paper !== recipient;
  const change = { kind: "new-key", volume, vault: backup.name } as const;
  if ((isNewKey || isReplaced) && !isNew) await vaults.guard.check(change);
  try {
    if (isReplaced || renewsLocks || takesOver) await backup.access.checkMayAdminister(vaults.stopped);
    if (isNewKey) await setHomePaper(vaults.host.folder, recipient);
    const paper = recipient ?? await homePaper(vaults.host.folder);
    const takeover = takesOver && await takeoverKind(vaults, volume, source?.folder);
    if (command.isTwoWay) {
      if (isNew) await forgetTakeover(backup);
      for (const one of vaults.backups.active) {
        if (one.file.volume === volume && one.file.awaitsFolder) await one.save({ awaitsFolder: undefined });
      }
    } else if (takesOver && !source && !backup.access.members()) {
      // The update saves it together with the head.
      backup.file = { ...backup.file, awaitsFolder: true };
    }
    const request = {
      creates: true,
      isWithoutMesh,
      compresses,
      takesOver: takeover,
      paper,
      paperKey,
      replacesPaper: recipient !== undefined,
    };
    // With its first head, the vault outlasts a node that stops during the scan.
    const isUnfinished = backup.isFirstUpload;
    const unscanned = isNew || isUnfinished ? await unscannedFolders(vaults, volume, source?.folder) : [];
    const begins = isNew && unscanned.length > 0;
    // The update saves them together with the head.
    if (begins || isUnfinished) backup.file = { ...backup.file, awaitedScans: unscanned };
    if (begins || isUnfinished) await backup.send({ ...request, onlyBegins: true });
    const wasEmpty = begins && backup.foundHeads.length === 0;
    // The disk may be unplugged during the scan, and its empty mount point must not become the vault.
    if (begins || isUnfinished) request.creates = false;
    if (source) {
      await vaults.host.addFolder(source, takesOver).catch(async (thrown) => {
        // A head without a state would make every restore of the whole vault report a problem.
        if (wasEmpty) await dropVault(vaults, backup, vaults.stopped);
        throw thrown;
      });
      // A folder that is removed during its scan can then return to this volume.
      await backup.noteFolders();
    }
    if (command.named) await noteNamedPath(vaults.host.volumes.folderOf(volume), command.named);
    // A backup that runs must not write before its folder is two-way.
    if (command.isTwoWay && !isNew) await forgetTakeover(backup);
    const takesBack = takesOver && backup.file.memory.takenOverBy !== undefined;
    const before = await backup.awaitScan(request, vaults.stopped);
    const notesOnNews = isNew || takesOver ? await watchForNews(backup) : undefined;
    const { incidents, gaps } = await backup.sync(request);
    await backup.save({});
    if (recipient !== undefined && !await isRetiredPaper(vaults.host.folder, recipient)) {
      await setHomePaper(vaults.host.folder, recipient);
    }
    // For a new key, the command has announced the losses already.
    if (isReplaced) incidents.push(...(await vaults.guard.preview(change)).map(({ text }) => text));
    incidents.push(...await keyWarnings(backup, former));
    incidents.push(...await unfinishedWarnings(vaults.host, volume));
    const wasThere = !wasEmpty && backup.foundHeads.length > 0;
    if (notesOnNews && wasThere) incidents.push(...await notesOnNews());
    incidents.push(...await displacedWarnings(backup));
    if (takesBack) incidents.push(TAKEN_BACK);
    else if (isNew && wasThere) incidents.push(...await otherMachineWarnings(backup, takesOver));
    if (isNew && wasThere) incidents.push(...await replaceOldAddresses(vaults, backup));
    const { place, folder } = backup.file;
    if ("bucket" in place) {
      await backup.locks.configure(renewsLocks);
      const { objectLock } = backup.row();
      if (objectLock?.isRenewed === false) incidents.push(objectLock.text);
      if ((await vaults.host.buckets.client(place)).settings.keys.token) incidents.push(TEMPORARY_KEYS);
      const isRekeyed = wasThere &&
        (isNewKey || former !== undefined && former.paper !== backup.file.memory.head?.paper);
      incidents.push(
        ...await vaults.host.buckets.deleteVersions(
          place,
          folder,
          isRekeyed ? "rekey" : "add",
          vaults.stopped,
        ),
      );
    }
    return withGaps({ ...vaults.aliases.rowOf(backup), incidents }, [...before, ...gaps]);
  } finally {
    if (backup.file.memory.head === undefined) await vaults.backups.forget(backup);
    else if (isNew) backup.start();
  }
}

/** The folders that may be in their first scan: the new one, those that are syncing, and those that a vault of the volume waits for. */
async function unscannedFolders(
  vaults: VaultParts,
  volume: string,
  added: string | undefined,
): Promise<string[]> {
  const awaited = vaults.backups.active.flatMap(({ file, isFirstUpload }) =>
    file.volume === volume && isFirstUpload && file.awaitedScans || []
  );
  const present = (await vaults.host.foldersOf(volume)).filter(({ folder, state, direction }) =>
    direction !== "receive-only" && (state === "syncing" || awaited.includes(folder))
  );
  return [...new Set([...present.map(({ folder }) => folder), ...added === undefined ? [] : [added]])];
}

/** A machine that was taken over may sync with its successor. The update still refuses that while the successor's mark is there. */
function forgetTakeover(backup: Backup): Promise<void> {
  return backup.betweenUpdates(() =>
    backup.save({ memory: { ...backup.file.memory, takenOverBy: undefined, wasSource: undefined } })
  );
}

/** The vault's head, if this node's own keys open it. Another node may have written it since the last update. */
async function presentHead(vaults: VaultParts, backup: Backup): Promise<Head | undefined> {
  try {
    const secrets = await backup.access.secrets();
    return (await peekSignedHead(vaults.host, backup.file, { secrets }, vaults.stopped))?.head;
  } catch {
    // The update that follows repairs or reports a vault that cannot be read.
    return undefined;
  }
}

/** Forgets the other addresses of a store that was just added. Returns notes about those, and about any that may be one. */
async function replaceOldAddresses(vaults: VaultParts, added: Backup): Promise<string[]> {
  await vaults.aliases.survey({ added });
  const notes: string[] = [];
  for (const old of vaults.backups.active.filter((one) => vaults.aliases.originalOf(one) === added)) {
    if (old.file.sameAs?.isProven) {
      await vaults.caches.follow(old, added);
      await vaults.backups.turn.run(() => vaults.backups.leave(old));
      notes.push(
        `It is the same store as ${old.name}, and no second backup. This node now uses only the new address`,
      );
    } else notes.push(vaults.aliases.rowOf(old).reason!);
  }
  await vaults.caches.releaseOldClaims(added.file.volume);
  return notes;
}

async function fileFor(
  vaults: VaultParts,
  volume: string,
  vault: VaultArgument,
  paperKey?: string,
): Promise<BackupFile> {
  const place = locationOf(vaults.host, vault);
  const id = String((await vaults.host.volumes.store(volume)).index.meta("volume"));
  const share = shareOf(vaults.host.mesh(), volume);
  if ("node" in place && share === undefined) {
    throw new NineError(
      "EINVAL",
      `A node stores only shared volumes: run lux9 share ${volume} first. Without --with, that offers it to all nodes`,
    );
  }
  // A vault node finds a member's rights by the share.
  const hash = "node" in place ? share!.id : createHash("sha256").update(`lux9 vault ${id}`).digest("hex");
  const fresh = { volume, id, place, folder: folderName(hash), memory: { admitted: [] } };
  const known = vaults.backups.all.map(({ file }) => file);
  const file = await recognize(vaults.host, fresh, { known, paperKey, signal: vaults.stopped });
  await checkNoTwin(vaults, file, vault.name);
  if ("path" in place) {
    const folders = await vaults.host.foldersOf(volume);
    await checkNotSynced(`${place.path}/${file.folder}`, folders, dirname(vaults.host.folder));
  }
  return file;
}

/** A restored volume has the id of its original, and so the same folder in a vault. */
export async function checkNoTwin(vaults: VaultParts, file: BackupFile, vault: string): Promise<void> {
  const { volumes } = vaults.host;
  const twin = vaults.backups.get(file)?.file;
  if (twin === undefined || twin.isRemoved || twin.volume === file.volume || !volumes.has(twin.volume)) {
    return;
  }
  // An original that cannot be opened is the usual reason for a restore.
  const original = await volumes.store(twin.volume).catch(() => undefined);
  if (original?.index.meta("volume") !== file.id) return;
  throw new NineError(
    "EEXIST",
    `${file.volume} is a copy of ${twin.volume}, and ${vault} can store only one of them: ` +
      `lux9 vault rm ${twin.volume} ${vault} stops storing ${twin.volume} there`,
  );
}
