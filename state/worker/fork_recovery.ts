import type { VaultRejoin } from "../copies/mod.ts";
import type { Ending } from "../sync/mod.ts";
import type { Author } from "../tree/mod.ts";
import type { VolumeWriter } from "./volume_writer.ts";
import type { RemoteState } from "../directories/mod.ts";

/**
 * The recovery step, if any, after an exchange revealed a fork (two replicas wrote as one author) or that
 * this replica has lost records that it wrote. It starts a new incarnation, or yields the author to the other
 * branch. `self` is the author that this replica was during the exchange.
 *
 *     A's folder is restored from a backup, and writes records 6 and 7 again. B has the old 6 and 7.
 *     Their exchange finds the fork at record 6.
 *     One branch keeps the author. The other's records from 6 on move to a new author, so none is lost.
 */
export function recoveryAfter(
  writer: VolumeWriter,
  ending: Ending,
  self: Author,
): ((last: number, held: ReadonlySet<number>) => void) | undefined {
  const isSelf = writer.author === self;
  if (ending.kind === "older" && ending.whose === "mine") {
    return isSelf && writer.numberOf(self) < ending.number ? () => writer.becomeNewAuthor() : undefined;
  }
  if (ending.kind !== "fork" || !ending.isExact) return undefined;
  const { author, number, lower, isProven } = ending;
  // This replica has written nothing since the fork, so a new incarnation is enough.
  if (author === self && isSelf && writer.numberOf(self) < number) return () => writer.becomeNewAuthor();
  // Yield only to a proven fork: anyone can make up a hash.
  if (!isProven || lower !== "theirs" || !writer.hasRecord(author, number)) return undefined;
  return (last, held) => writer.yieldBranch(author, number, last, held);
}

/** Whether the peer has shown signed records of this replica's author that this replica does not have. */
export function showsRollback(ending: Ending): boolean {
  return (ending.kind === "older" || ending.kind === "fork" && ending.isProven) && ending.whose === "mine";
}

/**
 * Whether this replica must fetch the peer's state: it lacks pruned records, or the peer has pruned the start of a fork.
 * Only a replica that still has its branch can yield it, so the one whose journal reaches further back tries.
 */
export function needsState(writer: VolumeWriter, ending: Ending): boolean {
  if (ending.kind === "gone") return ending.whose === "mine";
  return ending.kind === "fork" && !ending.isExact && writer.hasRecord(ending.author, ending.number - 1);
}

/** What to do with a received state. */
type MergeStep = "merge" | "fetch again" | "refuse";

/**
 * Resolves a fork that no session could, before a peer's state is merged. The merge goes by record numbers, and would
 * mistake the writes since a rollback for the lost ones.
 *
 * All records after the last one that is known to be common move to a new author. At worst, a file from just before the
 * snapshot then appears twice. Refuses if those records are pruned. `witness` is the key of a replica that has this one's
 * lost records. Only its confirmation counts, since any other replica may have confirmed writes made after the rollback.
 */
export function recoverBeforeMerge(
  writer: VolumeWriter,
  state: RemoteState,
  witness: Uint8Array | undefined,
  last: number,
  held: ReadonlySet<number>,
): MergeStep {
  const self = writer.author;
  const hasLostRecords = (state.journal.authors.get(self)?.number ?? 0) > writer.numberOf(self);
  if (hasLostRecords) writer.copy.noteRollback();

  for (const { author, lastCommon, firstDifferent, contradictions } of writer.copy.compareWith(state)) {
    const isOwn = author === self;
    const mayBeForked = contradictions > 0 || isOwn && hasLostRecords;
    if (!mayBeForked) continue;
    if (isOwn) writer.copy.noteRollback();

    const number = writer.numberOf(author);
    const confirmed = isOwn && witness ? writer.copy.lastConfirmed(witness) ?? 0 : 0;
    const isCredible = confirmed <= number && confirmed < firstDifferent;
    const common = Math.max(lastCommon, isCredible ? confirmed : 0);
    if (common === number && contradictions === 0) continue;
    if (!writer.hasRecord(author, common + 1)) return "refuse";
    writer.yieldBranch(author, common + 1, last, held);
    return "fetch again";
  }
  if (hasLostRecords) writer.becomeNewAuthor();
  return "merge";
}

/**
 * Like `recoverBeforeMerge`, for a vault's state. All records after the last one that is known to be older than the
 * rollback move to a new author. Refuses if they are pruned, since a merge would then mix the two branches.
 */
export function recoverBeforeVaultMerge(
  writer: VolumeWriter,
  { journal }: RemoteState,
  vault: VaultRejoin,
  last: number,
  held: ReadonlySet<number>,
): MergeStep {
  const { author } = writer;
  const own = writer.numberOf(author);
  const stored = journal.authors.get(author)?.number ?? 0;
  const ownHash = (number: number) => writer.hashOf(author, number)?.toHex();
  const isCommon = (number: number) => {
    const hash = journal.hashOf(author, number)?.toHex() ??
      (number === vault.confirmed ? vault.hash : undefined);
    return hash !== undefined && hash === ownHash(number);
  };
  if (stored === 0 || isCommon(stored)) return "merge";
  // A replica that is merely far ahead has pruned the vault's last record too.
  const hasLostRecords = vault.isRolledBack && stored > vault.confirmed;
  if (stored < own && ownHash(stored) === undefined && !hasLostRecords) return "merge";

  writer.copy.noteRollback();
  // A peer may have synced since the rollback, so its word counts only where the vault's hashes cannot be compared.
  const ofPeers = writer.copy.lastConfirmed() ?? 0;
  const confirmed = ofPeers < stored && journal.hashOf(author, ofPeers) === undefined ? ofPeers : 0;
  let common = own;
  for (; common > confirmed && !isCommon(common); common--) {
    if (!writer.hasRecord(author, common)) return "refuse";
  }
  if (common === own) writer.becomeNewAuthor();
  else writer.yieldBranch(author, common + 1, last, held);
  return common === own ? "merge" : "fetch again";
}
