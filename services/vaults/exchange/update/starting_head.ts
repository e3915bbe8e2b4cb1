import { NineError, reasonOf } from "../../../../os/mod.ts";
import {
  checkNoOtherSource,
  type Head,
  longestRetention,
  regression,
  takenOverBy,
  takenOverText,
  withoutGuestSettings,
} from "../../head/mod.ts";
import { unmergedAt } from "./rollback.ts";
import { runSession } from "../session.ts";
import { withClaimsOf } from "../claims.ts";
import { type FoundHead, hasObjects, Objects, OpenVault } from "../../objects/mod.ts";
import { continued, hasPaperKeyOf, isTrusted, newHead } from "./update_rules.ts";
import type { UpdateState } from "./update_state.ts";

const SERIALS_UNSEEN_MAX = 10_000_000;
/** Equals no digest of snapshots, so a checkpoint is due. */
const SNAPSHOTS_UNKNOWN = "unknown";
export const UNTRUSTED = "The vault was last changed by a node that may not change the volume now";

/** Decides which head to go on from, and reports one that is damaged, old or signed by the wrong key. */
export async function startingHead(
  state: UpdateState,
  { opened, name, isDamaged, loss }: FoundHead,
): Promise<Head> {
  const { job, host } = state;
  const seen = state.memory.head;
  if (!job.takesOver) await checkNotTakenOver(state, opened);
  if (name !== undefined && opened === undefined) {
    throw new NineError(
      "EACCES",
      job.paperKey
        ? "This paper key does not open the vault"
        : state.memory.wasSource && !job.members
        ? "The vault is not sealed for this node any more, as after a takeover by another machine. " +
          "To take the backup back, run lux9 vault add FOLDER VAULT --key - --take-over"
        : job.members
        ? "The vault is not sealed for this node yet: run lux9 vault sync on a node that uses it, or add it with --key"
        : "The vault is not sealed for this node: add it with --key, which asks for the paper key. If a mesh still uses it, join that and subscribe instead",
    );
  }
  if (opened === undefined) {
    state.isHeadDue = true;
    if (seen === undefined && !isDamaged && job.paper !== undefined) {
      if (!await hasObjects(host.store)) return newHead(job.volume, job.paper);
      // A new backup would take those objects for leftovers, and delete them.
      throw new NineError(
        "EIO",
        "The vault has data of this volume, but its head is missing. If it is a copy, finish copying it. " +
          "Otherwise let a node that has used the vault repair it, or back up to another place",
      );
    }
    const text = `The vault's head is ${isDamaged ? "damaged" : "missing"}`;
    if (seen === undefined) {
      throw new NineError("EIO", `${text}: a node that has used the vault can repair it`);
    }
    await host.notice(text);
    state.isRebuilt = true;
    return unite(state, seen, seen);
  }
  const { head, by } = opened;
  if (head.volume !== job.volume.id) {
    throw new NineError("EINVAL", "The vault has another volume in this one's place");
  }
  // A head that a member does not trust must not stop its backup.
  const isUntrusted = job.members && seen && !isTrusted(job, seen, head, by);
  if (!job.takesOver && !isUntrusted) checkNoOtherSource(head, state.keys);
  if (isDamaged) await host.notice(loss ?? "One of the two copies of the vault's head is damaged");
  const old = regression(head, seen);
  if (old !== undefined) await host.notice(old);
  state.isHeadDue = isDamaged || old !== undefined;
  if (name !== state.memory.headName && !state.keys.includes(by) && !isTrusted(job, seen, head, by)) {
    return await withoutTrust(state, head, by);
  }
  if (head.isShared && !job.members && job.paperKey && !state.keys.includes(by)) {
    const text = `A mesh stored this volume. If its nodes still use the vault, they will ${
      head.archive
        ? "keep this node's changes only as untrusted restore points"
        : "drop this node's changes from it"
    }: then use lux9 join and lux9 subscribe instead`;
    // The mesh may be lost, and only the user can know that.
    if (!job.isWithoutMesh) {
      throw new NineError("EPERM", `${text}. If the mesh is gone, pass --without-mesh`);
    }
    await host.notice(text);
  }
  // An old head may be sealed for a paper key, or a reader, that has been replaced since.
  if (old !== undefined) {
    // The log brings the later changes again, but only a checkpoint brings the snapshots.
    await state.remember({ snapshots: SNAPSHOTS_UNKNOWN });
    if (seen!.archive) state.passedOver = { head: seen!, isForeign: false };
    const retention = seen!.retention ? longestRetention(seen!.retention, head.retention) : head.retention;
    const { paper, readers, compresses } = seen!;
    return unite(state, { ...head, ...continued(head, seen!), paper, readers, compresses, retention }, seen!);
  }
  return await trusting(state, head, by, name);
}

/** Remembers a takeover, so that it holds while the vault is away, and after the other machine has removed its mark. */
async function checkNotTakenOver(state: UpdateState, opened: FoundHead["opened"]): Promise<void> {
  const { job, memory, keys } = state;
  const machine = opened && isTrusted(job, memory.head, opened.head, opened.by)
    ? takenOverBy(opened, memory, keys)
    : memory.takenOverBy;
  if (machine === undefined) return;
  await state.remember({ takenOverBy: machine, wasSource: undefined });
  throw new NineError("EPERM", takenOverText(machine));
}

/** Goes on from the vault's present head, but not with a paper key or a shorter retention from a guest. */
async function trusting(
  state: UpdateState,
  found: Head,
  by: string,
  name: string | undefined,
): Promise<Head> {
  const { job, host } = state;
  const seen = state.memory.head;
  const head = seen && state.isWritingMember
    ? withoutGuestSettings(found, by, seen, job.members?.guests ?? [])
    : found;
  if (head !== found) {
    state.isHeadDue = true;
    await host.notice(
      `A guest has ${
        head.paper === found.paper ? "shortened the vault's retention" : "replaced the vault's paper key"
      }, ` +
        "and this node puts the earlier one back. Check with lux9 vault history that no restore point is missing",
    );
  }
  if (seen !== undefined && seen.paper !== head.paper) {
    await host.notice("Another node has changed the vault's paper key");
  }
  // The last head with the claim names the packs that the replica relies on.
  if (
    name !== state.memory.headName && !(state.mayWrite && job.claim !== "none" && state.hasLostClaim(head))
  ) await state.remember({ head, headName: name, unmerged: unmergedAt(head, state.memory, state.keys[0]) });
  return head;
}

/**
 * The writer has lost its right, as by a revocation. The replica takes the records that still count, which are signed by
 * their authors. Nothing else of the head is used: its catalog and checkpoint may be made up. But with claims its packs
 * may have the only copy of those records' contents, so they stay. So do its restore points, marked as foreign.
 */
async function withoutTrust(state: UpdateState, head: Head, by: string): Promise<Head> {
  const mayBeginAnew = state.mayWrite && hasPaperKeyOf(state.job, head.paper);
  const { retention, compresses } = head;
  const seen = state.memory.head ??
    (mayBeginAnew ? { ...newHead(state.job.volume, head.paper), retention, compresses } : undefined);
  if (seen === undefined) {
    throw new NineError(
      "EACCES",
      `${UNTRUSTED}: a node that has used the vault before must come online. If none is left, add the vault with --key on a node that may change the volume`,
    );
  }
  await state.host.notice(UNTRUSTED);
  state.passedOver = { head, isForeign: true };
  await using vault = new OpenVault(new Objects(state.host.store), head);
  if (state.job.members) {
    await runSession(vault, head, state.host.replica, { stores: false, peer: by }).catch((thrown) =>
      // A made-up log must not stop the backup for good.
      state.host.notice(`Not all changes of the vault's untrusted state could be read: ${reasonOf(thrown)}`)
    );
  }
  state.isRebuilt = true;
  // Other nodes may have seen this head, so the next one follows it. But a made-up serial must not use up the numbers.
  const isPlausible = [head.serial, ...head.lineage.map(([, serial]) => serial)]
    .every((serial) => serial < seen.serial + SERIALS_UNSEEN_MAX);
  return unite(state, isPlausible ? { ...seen, ...continued(head, seen) } : seen, head);
}

/** Keeps the packs that claimants of another state rely on. */
function unite(state: UpdateState, head: Head, other: Head): Head {
  const united = withClaimsOf(head, other, state.job.volume.incarnation);
  state.hasMergedCatalog ||= united !== head;
  return united;
}
