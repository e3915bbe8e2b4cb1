import { Errno, errnoOf, errorKindOf, NineError } from "../../../os/mod.ts";
import { fileTotalsIn, lackingIn } from "../../../state/clone/mod.ts";
import { type LackingFiles, verify } from "../../../state/worker/mod.ts";
import { identityOf, type Opened } from "../format/mod.ts";
import { copiesOf, type Head, machineOf, metadataOf, regression } from "../head/mod.ts";
import { materialize, removeReplica } from "./materialize.ts";
import { checkContents } from "./check_contents.ts";
import { roomAt, RoomBudget } from "../../../state/disk/mod.ts";
import {
  findHead,
  forgetReplacedPacks,
  type FoundHead,
  FULL_BYTES,
  type LockedStore,
  Objects,
  OpenVault,
  replacedPacks,
} from "../objects/mod.ts";
import { resumeRestore } from "./restore_progress.ts";
import { dirname } from "node:path";
import { checkRestoreFits } from "./check_restore_fits.ts";
import { ReplicaTree } from "../archive/replica_tree.ts";
import { saveLatestRights } from "../archive/save_rights.ts";

/** A problem is one line, which may go to the log. `lacking` has all names. */
const NAMED_MAX = 20;

/** Opens a head: the paper key, or the secret of a member. A member accepts only a head that one of `writers` has signed. */
export type Opener = { readonly paperKey: string } | {
  readonly secret: Uint8Array;
  readonly writers?: readonly string[];
};

export interface RestoreJob {
  readonly opener: Opener;
  /** The folder of the new replica. An interrupted restore of the same volume goes on there; anything else is deleted. */
  readonly into: string;
  /** The last head that this node has seen. */
  readonly seen?: Head;
  /** Also reads the objects that the restore does not need. */
  readonly readsAll?: boolean;
  /** Leaves the contents in the vault. A check does so by itself if they would not fit. */
  readonly isOnDemand?: boolean;
  /** The vault's address. A check must not go on from one of a copy, whose objects have the same names. */
  readonly source?: string;
  /** A local folder for the catalog. */
  readonly work?: string;
}

export interface Described {
  readonly volume: string;
  readonly name: string;
  /** The date of the state, in seconds since 1970, and the key of its writer. */
  readonly time: number;
  readonly by: string;
  readonly claims: Head["claims"];
  readonly retention: Head["retention"];
  readonly isShared: Head["isShared"];
  readonly source: Head["source"];
  readonly machine: string | undefined;
}

export interface Restored extends Described {
  readonly files: number;
  readonly fileBytes: number;
  readonly bytes: number;
  /** Current files whose contents the vault lacks. */
  readonly lacking: LackingFiles;
  /** Whether the replica has unfinished copies of busy files, or files that were still growing. */
  readonly hasUnfinished: boolean;
  /** The objects that were found missing or changed. */
  readonly damaged: readonly string[];
  /** Empty if the vault is intact and the replica complete. */
  readonly problems: readonly string[];
  /** Damage that a spare made up for. For a check, that is among the problems. */
  readonly warnings: readonly string[];
}

/** Which volume a locked folder has; undefined if the opener does not fit. Throws EIO if it has no intact head. */
export async function describe(store: LockedStore, opener: Opener): Promise<Described | undefined> {
  const { opened } = await headFor(store, opener);
  return opened && describedBy(opened);
}

/** Builds a replica from a locked vault alone, and verifies it. With damage, it has as much as the vault still has. */
export async function restore(job: RestoreJob, store: LockedStore): Promise<Restored> {
  const { opened, isDamaged, loss } = await headFor(store, job.opener);
  if (opened === undefined) throw new NineError("EACCES", "The key does not open the vault");
  if (job.seen !== undefined && job.seen.volume !== opened.head.volume) {
    throw new NineError("EINVAL", "The vault has another volume in this one's place");
  }
  await using vault = new OpenVault(new Objects(store, job.work), opened.head);
  if (!job.readsAll && !job.isOnDemand) await checkRestoreFits(vault, job.into);
  const { contents, checked } = await resumeRestore(
    vault,
    job.into,
    job.readsAll ? `check ${job.source}` : job.isOnDemand ? "names" : "restore",
    async () => job.isOnDemand ?? (job.readsAll === true && !await fits(vault)) ? "on-demand" : "whole",
  );
  const isOnDemand = contents === "on-demand";
  const { store: replica, problem } = await materialize(vault, job.into, {
    contents,
    isReader: false,
    replays: true,
  }).catch(async (thrown) => {
    // The replica reports a full disk as a failed exchange, with advice for a volume that does not exist yet.
    // A provider may also refuse to read while its bucket is over the quota.
    const isFull = errnoOf(thrown) === Errno.ENOSPC && errorKindOf(thrown) !== "bucket-full" ||
      errnoOf(thrown) === Errno.EIO && isNearlyFull(job.into);
    if (!isFull) throw thrown;
    await removeReplica(job.into);
    throw new NineError(
      "ENOSPC",
      "The volume does not fit this node's disk: make room there",
    );
  });
  const volume = replica.index.meta("volume");
  const { contentBytes } = replica.index.counts();
  await replica.close();
  if (volume !== opened.head.volume) {
    throw new NineError("EINVAL", "The vault's checkpoint is of another volume");
  }
  if (!isOnDemand) await vault.audit(job.readsAll ? Infinity : 0);
  // Rows and chunks were verified as they arrived. A check also reads them back.
  const { bytes: verified, problems } = job.readsAll
    ? verify(job.into)
    : { bytes: contentBytes, problems: [] };
  const { files, fileBytes } = fileTotalsIn(job.into);
  const { bytes, lacking } = isOnDemand
    ? await checkContents(vault, job.into, job.readsAll === true, checked)
    : { bytes: verified, lacking: lackingIn(job.into, Infinity) };
  // A member's first copy is a sync, which carries no rights.
  const isRestore = "paperKey" in job.opener && !job.readsAll;
  const omissions = isRestore ? await saveLatestRights(vault, job.into) : [];
  await forgetReplacedPacks(vault);
  const damage = [
    isDamaged && !loss && "One of the two copies of the vault's head is damaged",
    vault.objects.damageText,
  ].filter((each) => typeof each === "string");
  const isHarmless = !job.readsAll && vault.head.archive !== undefined && await isCoveredBySpares(vault);
  const warnings = isHarmless ? damage.map((text) => `${text}. A spare was used, so nothing is lost`) : [];
  if (job.readsAll && lacking.count === 0 && vault.head.lacking.length > 0) {
    warnings.push(
      "The vault has all current files, but never got some earlier versions. A snapshot or an older restore point may lack those files",
    );
  }
  return {
    ...describedBy(opened),
    files,
    fileBytes,
    bytes,
    lacking,
    hasUnfinished: hasUnfinishedFiles(job.into),
    damaged: [...vault.objects.damage.keys()],
    ...problem !== undefined && { time: opened.head.checkpoint!.time },
    warnings: [...warnings, ...omissions],
    problems: [
      loss,
      regression(opened.head, job.seen),
      ...isHarmless ? [] : damage,
      hasLostOnlyPoints(vault) && lacking.count === 0 &&
      "Only earlier restore points need them. Put them back from a copy, or give them up with lux9 vault prune --damaged",
      problem && `Later changes are missing: ${problem}`,
      lacking.count > 0 &&
      `The vault lacks the contents of ${lacking.count} of the files: ${
        lacking.paths.slice(0, NAMED_MAX).join(", ")
      }`,
      ...problems,
    ].filter((each) => typeof each === "string"),
  };
}

function hasUnfinishedFiles(folder: string): boolean {
  using tree = new ReplicaTree(folder);
  return tree.unfinishedCopies(tree.seq).size > 0 || tree.growingFiles().length > 0;
}

function isNearlyFull(folder: string): boolean {
  return !new RoomBudget(() => roomAt(dirname(folder))).takeSpare(FULL_BYTES);
}

/** An update has repaired all that it could, and has kept the rest of the damage in the catalog. */
function hasLostOnlyPoints({ head, objects: { damage } }: OpenVault): boolean {
  return !!head.archive && !head.claims && damage.size > 0 && new Set(head.damaged).isSupersetOf(damage);
}

async function isCoveredBySpares(vault: OpenVault): Promise<boolean> {
  const { head, objects: { damage } } = vault;
  const covered = metadataOf(head).map(copiesOf).filter((copies) =>
    copies.some(({ name }) => !damage.has(name))
  );
  return new Set([...covered.flat().map(({ name }) => name), ...await replacedPacks(vault, damage)])
    .isSupersetOf(damage);
}

/** Whether a check has room for all contents. A claim shows that some replica found them too large to keep. */
async function fits(vault: OpenVault): Promise<boolean> {
  const { catalog } = await vault.chunks();
  const { folder } = catalog.index;
  if (folder === undefined) return true;
  return !vault.head.claims && catalog.plainBytes() < roomAt(folder).free / 2;
}

async function headFor(store: LockedStore, opener: Opener): Promise<FoundHead> {
  const isPaper = "paperKey" in opener;
  const { name, opened, isDamaged, loss } = await findHead(store, [
    isPaper ? opener.paperKey : identityOf(opener.secret),
  ]);
  if (name === undefined) {
    throw new NineError("EIO", `The vault's head is ${isDamaged ? "damaged" : "missing"}`);
  }
  return {
    isDamaged,
    loss,
    ...opened && (isPaper || (opener.writers?.includes(opened.by) ?? true)) && { opened },
  };
}

function describedBy({ head, by }: Opened): Described {
  const { volume, name, time, claims, retention, isShared, source } = head;
  return { volume, name, time, by, claims, retention, isShared, source, machine: machineOf(head) };
}
