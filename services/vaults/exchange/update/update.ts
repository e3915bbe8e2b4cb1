import { createHash } from "node:crypto";
import { storesEverything } from "../../../../lib/contents/mod.ts";
import { NineError } from "../../../../os/mod.ts";
import { identityOf } from "../../format/mod.ts";
import { guestRefusal, type Head, mayAdminister } from "../../head/mod.ts";
import { writeCheckpoint } from "../checkpoint.ts";
import { reasonToKeepLeftovers } from "../deletion_rules.ts";
import { sweep } from "../../store/mod.ts";
import { CatalogIndex, findHead, type FoundHead, OpenVault } from "../../objects/mod.ts";
import { ArchiveTable } from "../../archive/mod.ts";
import type { UpdateHost, UpdateJob } from "./update_job.ts";
import { hasUnwantedChanges, isCheckpointDue } from "./update_rules.ts";
import { exchangeRecords } from "./exchange_records.ts";
import { finalStep } from "./final_step.ts";
import { readersFor, withClaims, withFormat, withOwnFacts, withSource } from "./head_settings.ts";
import { openArchive } from "./open_archive.ts";
import { startingHead } from "./starting_head.ts";
import { UpdateState } from "./update_state.ts";
import { uploadEarly } from "./upload_early.ts";

/** Brings a replica and a locked vault to the same state, and repairs the vault if the replica can. */
export async function update(job: UpdateJob, host: UpdateHost): Promise<void> {
  const identities = [...job.secrets.map(identityOf), ...job.paperKey ? [job.paperKey] : []];
  if (job.audit === Infinity) CatalogIndex.remove(job.work);
  await using state = new UpdateState(job, host);
  try {
    await runUpdate(state, await findHead(host.store, identities));
  } catch (thrown) {
    // On a full disk, each attempt would otherwise leave less room for the next.
    await state.removeUncommitted().catch(() => {});
    // SQLITE_CORRUPT. The table is only a copy, which the next update builds again.
    if ((thrown as { errcode?: number }).errcode === 11 || thrown instanceof SyntaxError) {
      ArchiveTable.remove(job.work);
    }
    throw thrown;
  }
}

async function runUpdate(state: UpdateState, found: FoundHead): Promise<void> {
  const { job } = state;
  const seen = state.memory.head;
  const starting = await startingHead(state, found);
  await checkRights(state, starting);
  const overrules = hasUnwantedChanges(job, starting, state.keys);
  let head = withSource(state, withOwnFacts(state, await withClaims(state, starting, seen)), overrules);
  // The next head may take over packs and points from either of these.
  if (seen?.format === 4 || found.opened?.head.format === 4) head = { ...head, format: 4 };
  // A vault with older states gets its restore points first.
  if (head.archive || !head.checkpoint) head = withFormat(state, head, !seen && !found.opened);
  const readers = readersFor(state, head);
  const digest = readersDigest(readers);
  const paper = job.replacesPaper ? job.paper! : head.paper;
  if (paper !== head.paper && !state.mayWrite) {
    throw new NineError(
      "EACCES",
      "This node only reads the volume, so it cannot replace the paper key: run this on a node that may change the volume",
    );
  }
  const isRekeyed = paper !== head.paper ||
    digest !== readersDigest(head.readers) && digest !== state.memory.readers;
  state.isHeadDue ||= isRekeyed;
  const isShared = job.members && true;
  const vault = state.vault = new OpenVault(
    state.objects,
    { ...head, paper, readers, isShared },
    {
      secret: job.secrets[0],
      key: state.keys[0],
      onCommit: (head, headName) => {
        state.isHeadDue = false;
        return state.remember({ head, headName, readers: digest });
      },
    },
  );
  // A first upload that is interrupted goes on without the command that knew the paper key.
  if (head.serial === 0 && !state.passedOver) await vault.commit({});
  if (job.uploadsEarly) return await uploadEarly(state, vault);
  if (job.onlyBegins) return;
  // A long rebuild writes heads that name lost objects. If it is interrupted, the next update must not rely on them.
  if (state.isRebuilt || state.hasMergedCatalog) {
    await state.remember({ damaged: state.memory.damaged ?? [] });
  }
  const audit = job.audit ?? (state.memory.damaged ? 0 : undefined);
  const leftovers = audit === undefined
    ? undefined
    : await vault.audit(audit, new Set([...state.memory.damaged ?? [], ...head.damaged ?? []]));
  if (audit === undefined) {
    for (const name of head.damaged ?? []) state.objects.damage.set(name, "missing");
  }
  // With the catalog here, a claim outlasts a vault that loses this head.
  if (state.claim(head)) await vault.chunks();
  if (state.mayWrite) await openArchive(state, vault);
  if (overrules) await overrule(state, vault);
  if (job.prunes && !state.archiver) {
    throw new NineError(
      "EPROTO",
      "The vault keeps no restore points yet: lux9 vault ls names the step to take",
    );
  }
  const reasonToKeep = reasonToKeepLeftovers({
    mayWrite: state.mayWrite,
    isRebuilt: state.isRebuilt,
    hasPassedOverHead: state.passedOver !== undefined,
    hasDamage: state.objects.damage.size > 0,
    hasStaleClaim: head.claims?.some(({ isStale }) => isStale) ?? false,
  });
  if (leftovers && reasonToKeep === undefined) await sweep(state.host.store, leftovers);
  const by = found.opened?.by;
  const isLogComplete = !state.isRebuilt && !overrules && head.checkpoint !== undefined &&
    await exchangeRecords(
      state,
      vault,
      by !== undefined && job.members?.writers.includes(by) ? by : undefined,
    );
  await state.remember({ unmerged: undefined });
  await finish(state, vault, isLogComplete);
  await state.remember({
    wasSource: job.isSource || undefined,
    takenOverBy: undefined,
    readers: digest,
    damaged: undefined,
    isFreeing: undefined,
  });
  if (job.audit === undefined) return;
  await checkUploads(state, vault);
  await state.host.store.checkHead?.();
}

/** The audit ran before the uploads, and a failing provider may confirm an object that it does not keep. */
async function checkUploads(state: UpdateState, vault: OpenVault): Promise<void> {
  const { uploaded, damage } = state.objects;
  if (uploaded.size === 0) return;
  await vault.audit(0);
  const lost = [...uploaded.intersection(damage)];
  if (lost.length === 0) return;
  await state.remember({ damaged: lost });
  throw new NineError(
    "EIO",
    `The vault has not kept ${lost.length} of the objects that it has just accepted. The next update stores them again`,
  );
}

/** Notes whether this node is a guest in the vault, and then refuses all requests but an exchange. */
async function checkRights(state: UpdateState, head: Head): Promise<void> {
  const { members, isReadOnly, replacesPaper, paper, prunes, upgrades, forgets, compresses } = state.job;
  const guests = members?.guests ?? [];
  state.isGuest = isReadOnly ? guests.includes(state.keys[0]) : !mayAdminister(head, state.keys, guests);
  await state.remember({ isGuest: state.isGuest || undefined });
  const administers = replacesPaper && paper !== head.paper || prunes || upgrades ||
    forgets !== undefined ||
    compresses !== undefined && compresses !== (head.compresses ?? false);
  if (state.isGuest && administers) throw guestRefusal();
}

/** Prepares the checkpoint that replaces another machine's state with that of the backup folder. */
async function overrule(state: UpdateState, vault: OpenVault): Promise<void> {
  const text = "Another machine has stored changes in this backup, which were not applied here";
  const advice =
    "To sync the two machines, run lux9 vault add VOLUME VAULT --two-way here, and then add the vault there again";
  if (!state.mayCheckpoint(vault.head)) throw new NineError("EPERM", `${text}. ${advice}`);
  // An intermediate head would put this node's mark on the other machine's records.
  vault.savesProgress = false;
  const last = state.archiver?.distrustLaterPoints();
  // The user has asked for this, so it is no incident of the vault. The command reports it.
  if (state.job.takesOver) {
    const timeMs = last?.timeMs ?? vault.head.time * 1000;
    return await state.remember({ displaced: { point: last?.id, node: last?.node, timeMs } });
  }
  const kept = state.archiver ? ", and lux9 vault history lists the other states as untrusted" : "";
  await state.host.notice(`${text}. This machine's folder becomes the latest state again${kept}. ${advice}`);
}

/** Writes a checkpoint if one is needed or due, and otherwise a head that is due. */
async function finish(state: UpdateState, vault: OpenVault, isLogComplete: boolean): Promise<void> {
  const hasDamageChanged = new Set(vault.head.damaged).symmetricDifference(state.objects.damage).size > 0;
  // The loss of objects that a rebuild no longer needs is no news.
  const newDamage = hasDamageChanged && !state.isRebuilt ? state.objects.damageText : undefined;
  if (newDamage !== undefined) {
    await state.host.notice(newDamage);
    await state.remember({ damaged: [...state.objects.damage.keys()] });
  }
  const { archiver } = state;
  const { writes, waitsForOtherNode } = finalStep({
    mayWrite: state.mayWrite,
    mayCheckpoint: state.mayCheckpoint(vault.head),
    isLogComplete,
    isRebuilt: state.isRebuilt,
    hasDamageChanged,
    needsRepair: newDamage !== undefined,
    hasMergedCatalog: state.hasMergedCatalog,
    // The checkpoint of an earlier format has no spare.
    hasOldFormatCheckpoint: archiver !== undefined && !vault.head.checkpoint?.rows[0].spare,
    isHeadDue: state.isHeadDue,
    isCleanupDue: () => archiver?.isRemovalDue || isCheckpointDue(state.job, state.memory, vault.head),
  });
  if (writes === "checkpoint") return await checkpoint(state, vault, newDamage);
  // The date belongs to the state, so it stays while the vault lacks changes.
  if (writes === "head") await vault.commit(isLogComplete ? {} : { time: vault.head.time });
  if (waitsForOtherNode) {
    throw new NineError(
      "EAGAIN",
      "The vault waits for a node that may change the volume and has all its contents",
    );
  }
}

/** Removes expired restore points, writes a checkpoint, and reports whether that has repaired `damage`. */
async function checkpoint(state: UpdateState, vault: OpenVault, damage: string | undefined): Promise<void> {
  const damagedBefore = state.objects.damage.size;
  const { archiver, job: { volume, forgets, prunes }, host: { replica, pass } } = state;
  await archiver?.record({ bringsContents: true });
  if (forgets) archiver?.forgetHolder(forgets);
  await archiver?.reportForgottenPurges();
  await archiver?.removeExpired(prunes?.points);
  if (state.claim(vault.head)) await state.remember({ isFreeing: true });
  const { hasUnreadable } = await writeCheckpoint(vault, {
    ...volume,
    replica,
    archiver,
    forgetsDamaged: prunes?.forgetsDamaged,
    ...!storesEverything(volume) && { pass },
  });
  // The checkpoint itself reads packs, to store their chunks again.
  if (state.objects.damage.size > damagedBefore && !state.isRebuilt) {
    damage = state.objects.damageText!;
    await state.host.notice(damage);
  }
  if (damage !== undefined && vault.head.damaged === undefined && vault.head.lacking.length === 0) {
    await state.host.notice(`${damage}. That is repaired now`);
  } else if (damage !== undefined && !vault.head.claims && vault.head.lacking.length === 0) {
    await state.host.notice(
      `${damage}. The present state is stored again, but earlier restore points have lost contents. ` +
        "Put the objects back from a copy, or give them up with lux9 vault prune --damaged",
    );
  }
  await state.remember({
    snapshots: volume.snapshots,
    hasUnreadable,
    thinned: volume.historyDeletions,
    lastPurge: volume.lastPurge,
  });
}

function readersDigest(keys: readonly string[]): string {
  return createHash("sha256").update(keys.toSorted().join()).digest("hex");
}
