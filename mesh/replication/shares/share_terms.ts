/** The terms of a share as this node sees them. They follow from the membership alone, whether or not a replica is here. */
import { NineError } from "../../../9p/mod.ts";
import {
  accessTo,
  type AttestationLevel,
  type Key,
  type Member,
  type Membership,
  type SharedVolume,
} from "../../membership/mod.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import type { VolumeStatus } from "./status.ts";
import type { Terms } from "./former_terms.ts";

/** The terms that a command names. Undefined keeps a term, and null lifts it. */
export interface TermsChange {
  readonly with?: readonly string[] | null;
  readonly readOnly?: boolean;
  readonly require?: AttestationLevel | null;
}

/** The terms after a change. A kept list stays one of keys, so that it still has a removed node whose replacement is to come. */
export function changedTerms(
  present: Terms | undefined,
  change: TermsChange,
  keyOf: (node: string) => Key,
): { others?: Key[]; isReadOnly: boolean; require?: AttestationLevel } {
  return {
    others: change.with === undefined ? present?.with?.values().toArray() : change.with?.map(keyOf),
    isReadOnly: change.readOnly ?? present?.isReadOnly ?? false,
    require: change.require === undefined ? present?.require : change.require ?? undefined,
  };
}

/** Throws EACCES unless this node owns the share or is an admin. */
export function checkMayShare(membership: Membership, self: Member, shared: SharedVolume): void {
  if (self.role === "admin" || self.key === shared.sharer) return;
  const { name, removed } = membership.members.get(shared.sharer)!;
  const who = removed ? "an admin" : `its owner ${name} or an admin`;
  const state = accessTo(shared, self) === undefined ? "is not shared with this node" : "is shared already";
  throw new NineError("EACCES", `${shared.name} ${state}, and only ${who} can change who gets it`);
}

/** Throws EACCES, with the remedy, unless this node may have a replica. */
export function checkMaySubscribe(membership: Membership, self: Member, shared: SharedVolume): void {
  if (accessTo(shared, self) === undefined) {
    if ((self.only?.share ?? shared.id) !== shared.id) {
      throw new NineError(
        "EACCES",
        `${shared.name} is not shared with this node, which is a guest of another volume: see lux9 mesh status`,
      );
    }
    const { name, removed } = membership.members.get(shared.sharer)!;
    const heir = self.role === "admin" || self.role === "member" ? self.name : "NODE";
    const remedy = removed
      ? `lux9 share ${shellWord(shared.name)} --owner ${heir} on an admin`
      : `lux9 share on ${name}`;
    throw new NineError(
      "EACCES",
      `${shared.name} is not shared with this node: ${remedy} changes that`,
    );
  }
  if (shared.require === "tpm" && !self.tpm && self.key !== shared.sharer) {
    throw new NineError(
      "EACCES",
      `${shared.name} requires the level tpm, and this node has no pinned TPM: name one as mesh.tpm in lux9.yaml, ` +
        `then run lux9 attest ${self.name} --pin on an admin`,
    );
  }
}

export function shareStatus(
  { members }: Membership,
  self: Member | undefined,
  shared: SharedVolume,
): Omit<VolumeStatus, "here"> {
  const { volume, name, sharer, with: others, isReadOnly, require, holders } = shared;
  const nameOf = (key: Key) => members.get(key)?.name ?? key;
  const getsFiles = (key: Key) =>
    !members.get(key)?.removed && (members.get(key)?.role !== "relay" || members.get(key)?.only);
  const access = self && accessTo(shared, self);
  return {
    name,
    volume,
    sharer: nameOf(sharer),
    isReadOnly,
    // A node that lost the share keeps its files, but is no replica any more.
    holders: [...holders].filter((key) => accessTo(shared, members.get(key)!)).map(nameOf),
    ...others !== undefined && { with: [...others].filter(getsFiles).map(nameOf) },
    ...require && { require },
    ...access !== undefined && { access },
  };
}
