import { NineError, reasonOf } from "../../../../os/mod.ts";
import { type Head, unreadyNodes } from "../../head/mod.ts";
import { hasObjects, type OpenVault } from "../../objects/mod.ts";
import { Archiver } from "../archiver/archiver.ts";
import { withFormat } from "./head_settings.ts";
import { UNTRUSTED } from "./starting_head.ts";
import type { UpdateState } from "./update_state.ts";

/** Opens the vault's restore points, or begins them if every node that is concerned would understand that. */
export async function openArchive(state: UpdateState, vault: OpenVault): Promise<void> {
  const { job, host } = state;
  const isNew = vault.head.archive === undefined;
  if (isNew && !mayRaiseFormat(state, vault.head)) {
    if (state.passedOver === undefined || state.memory.head !== undefined) return;
    throw new NineError(
      "EPROTO",
      `${UNTRUSTED}, and its states would be lost: get them with lux9 vault restore --to, and use another folder as the vault`,
    );
  }
  // A new disk in the place of a lost one begins its own history.
  if (state.isRebuilt && !await hasObjects(vault.objects.store)) {
    vault.head = { ...vault.head, archive: undefined };
  }
  const archiver = state.archiver = await Archiver.open(vault, {
    ...job.volume.isThin && { pass: host.pass },
    folder: job.volume.folder,
    work: job.work,
    node: job.node,
    key: state.keys[0],
    memory: state.memory,
    folders: job.folders,
    folderCalls: job.folderCalls,
    onlyAdds: state.isGuest,
    nowMs: host.nowMs,
    remember: (changes) => state.remember(changes),
    notice: host.notice,
  });
  vault.savesProgress = state.passedOver === undefined;
  try {
    if (isNew) await archiver.recover();
  } catch (thrown) {
    if (job.upgrades || state.passedOver) throw thrown;
    // A home without room for the recovery must still be backed up.
    archiver[Symbol.dispose]();
    state.archiver = undefined;
    return await host.notice(
      `The vault keeps its format, as its earlier states could not be read: ${reasonOf(thrown)}`,
    );
  }
  vault.objects.hasSpares = true;
  vault.head = withFormat(state, vault.head);
  if (state.passedOver === undefined) return;
  const { head, isForeign } = state.passedOver;
  if (await archiver.adopt(head, { isForeign }) > 0 && isForeign) {
    await host.notice(
      `${UNTRUSTED}. Its states stay in the vault: lux9 vault history marks them as untrusted. Files that only that node had are missing here until you get them with lux9 vault restore --at ID --to FOLDER`,
    );
  }
}

function mayRaiseFormat(state: UpdateState, head: Head): boolean {
  const { readiness, upgrades, audit } = state.job;
  if (state.passedOver?.head.archive) return true;
  // The update that set format 4 was interrupted before its first point, or is this one.
  if (head.format >= 4) return state.mayCheckpoint(head);
  if (readiness.isOnTrial || !state.mayCheckpoint(head)) return false;
  // The recovery takes a while, so one that fails is not tried again after every change.
  const isTimely = audit !== undefined || head.checkpoint === undefined || state.isRebuilt;
  return upgrades === true || isTimely && unreadyNodes(head, readiness).length === 0;
}
