import {
  accessTo,
  type AttestationLevel,
  type Key,
  lineOf,
  type Member,
  type Operation,
  type OperationId,
  type SharedVolume,
} from "../../membership/mod.ts";
import type { StoredMembership } from "../../runtime/mod.ts";
import { changesOf, concurrentChanges, pastOf } from "./declared_share_history.ts";

/** An entry of `shares` in lux9.yaml. */
export interface Share {
  readonly volume: string;
  readonly with?: readonly string[];
  readonly readOnly?: boolean;
  readonly require?: AttestationLevel;
}

export interface ShareFacts {
  readonly kept: StoredMembership;
  readonly declared: Share;
  /** The member that a name in lux9.yaml stands for. */
  memberOf(written: string): Member | undefined;
  /** The id of the local volume of that name, if there is one. */
  readonly volumeId?: string;
  /** The share of which the local volume is a copy. */
  readonly held?: SharedVolume;
  /** The entry was just edited or explicitly applied, so it is the user's latest decision. */
  readonly isNew: boolean;
  /** The nodes of `with` that had not joined when the entry was applied, or were guests. Absent if this home has no record of that. */
  readonly awaited?: readonly string[];
  /** The last operation with which this node changed the share by itself. */
  readonly automatic?: string;
}

export type ShareStep =
  | { readonly kind: "none" }
  | { readonly kind: "share"; readonly terms: Share }
  | { readonly kind: "unshare"; readonly share: SharedVolume }
  | { readonly kind: "subscribe"; readonly name: string }
  /** A later command has decided otherwise. */
  | { readonly kind: "overruled"; readonly difference: string }
  | { readonly kind: "wait"; readonly reason: string };

/**
 * Decides the next step for a declared share.
 *
 * 1. A new entry sets the terms of the share, whatever they were.
 * 2. Any other entry only begins a share that never existed, and adds nodes that never had the volume.
 * 3. A node that has lost its copy of the share fetches it again, and does not share another volume of that name.
 * 4. If an addition by rule 2 has won over an admin's concurrent withdrawal, the node repeats that withdrawal.
 *
 * Withdrawals are read from the mesh's history, since the home may be restored or reinstalled.
 */
export function nextShareStep(facts: ShareFacts): ShareStep {
  const { kept, declared, held, isNew } = facts;
  if (held === undefined) return stepWithoutCopy(facts);
  const wanted = presentTerms(facts);
  const actual = termsOf(kept, held, declared.volume);
  const sharer = kept.membership.members.get(held.sharer)!.name;
  const repaired = isNew ? actual : termsAfterPartition(facts, held, actual);
  if (repaired === undefined) return { kind: "unshare", share: held };
  if (termsText(repaired, sharer) !== termsText(actual, sharer)) return { kind: "share", terms: repaired };
  if (termsText(wanted, sharer) === termsText(actual, sharer)) return { kind: "none" };
  const terms = isNew ? wanted : termsWithoutRegrant(facts, held, wanted, actual);
  if (termsText(terms, sharer) !== termsText(actual, sharer)) return { kind: "share", terms };
  return {
    kind: "overruled",
    difference: `lux9.yaml shares it with ${termsText(wanted, sharer)}, but a later command shared it with ${
      termsText(actual, sharer)
    }`,
  };
}

/** The terms in words, as "beta, gamma (read-only)". The sharer always has the volume, and is left out. */
export function termsText({ with: nodes, readOnly, require }: Share, sharer?: string): string {
  const whom = nodes && [...new Set(nodes)].filter((name) => name !== sharer).sort().join(", ");
  const limits = [readOnly && "read-only", require && `require ${require}`].filter(Boolean).join(", ");
  return ((whom ?? "all members") || "no other node") + (limits && ` (${limits})`);
}

function stepWithoutCopy(facts: ShareFacts): ShareStep {
  const { kept, declared, volumeId, isNew } = facts;
  const { successors, volumes } = kept.membership;
  const earlier = [...kept.operations].filter(({ id, author, body }) => {
    if (body.kind !== "share" || body.changes !== undefined) return false;
    const share = volumes.get(id);
    const isSameVolume = body.volume === volumeId;
    const isSameName = body.name === declared.volume;
    // Anybody can share a volume of any id or name, so a share counts only if it is, or once was, this node's.
    if (share?.sharer === kept.key) return isSameVolume || isSameName && author !== kept.key;
    if (author === kept.key || lastHolding(kept, id) !== undefined) return isSameVolume;
    return share === undefined && isSameName && lineOf(successors, author).includes(kept.key);
  });
  const standing = earlier.flatMap(({ id }) => volumes.get(id) ?? []).at(0);
  if (standing !== undefined) {
    if (isNew || lastHolding(kept, standing.id) !== false) return { kind: "subscribe", name: standing.name };
    return { kind: "overruled", difference: "lux9.yaml shares it, but this node later unsubscribed from it" };
  }
  if (earlier.length > 0 && !isNew) {
    return { kind: "overruled", difference: "lux9.yaml shares it, but a later command unshared it" };
  }
  const { volume } = declared;
  if (volumes.values().some(({ name }) => name === volume)) {
    return {
      kind: "wait",
      reason:
        `the mesh already shares a volume ${volume}: lux9 subscribe ${volume} --merge joins that one, ` +
        `and lux9 share ${volume} shares this one under another name`,
    };
  }
  return { kind: "share", terms: presentTerms(facts) };
}

/** The terms without the rights that admins withdrew while this node added a newcomer; undefined if one ended the share. */
function termsAfterPartition(
  { kept, automatic, awaited = [], memberOf }: ShareFacts,
  held: SharedVolume,
  actual: Share,
): Share | undefined {
  if (automatic === undefined) return actual;
  let terms = actual;
  for (const change of concurrentChanges(kept, held.id, automatic)) {
    const { body } = change;
    if (body.kind !== "share" && body.kind !== "owner-share" || body.isEnded) return undefined;
    const past = pastOf(kept, [change]);
    const listedBefore = listedIn(kept, changesOf(kept, held.id).filter(({ id }) => past.has(id)));
    const listed = listedIn(kept, [change]);
    const stays = (name: string) => {
      const member = kept.named(name);
      const isNewcomer = !listedBefore.has(member.key) && awaited.some((one) => memberOf(one) === member);
      return body.with === undefined || listed.has(member.key) || isNewcomer;
    };
    terms = {
      volume: terms.volume,
      with: terms.with?.filter(stays),
      readOnly: terms.readOnly || body.isReadOnly,
      require: terms.require === "tpm" ? "tpm" : body.require ?? terms.require,
    };
  }
  return terms;
}

/** The members that these changes list. A replacement inherits the rights and the withdrawals of its predecessor. */
function listedIn(kept: StoredMembership, changes: readonly Operation[]): Set<Key> {
  const keys = changes.flatMap(({ body }) => "with" in body ? body.with ?? [] : []);
  return new Set(keys.flatMap((key) => lineOf(kept.membership.successors, key)));
}

/** The terms that are closest to the entry and give back nothing that was withdrawn. */
function termsWithoutRegrant(
  { kept, awaited, memberOf }: ShareFacts,
  held: SharedVolume,
  wanted: Share,
  actual: Share,
): Share {
  const history = changesOf(kept, held.id);
  const lists = history.map(({ body }) =>
    body.kind === "share" || body.kind === "owner-share" ? body.with : []
  );
  const everListed = listedIn(kept, history);
  const newcomers = (wanted.with ?? []).filter((name) => {
    const member = kept.named(name);
    if (everListed.has(member.key) || member.only) return false;
    if (awaited !== undefined) return awaited.some((one) => memberOf(one) === member);
    // It may have had the volume as one of all members.
    return !lists.includes(undefined);
  });
  const nodes = actual.with && [...actual.with, ...newcomers];
  if (awaited !== undefined || history.at(-1)?.author !== kept.key) return { ...actual, with: nodes };
  // Without a record, the entry may have been edited along with an upgrade. Applying its limits is safe.
  return {
    volume: actual.volume,
    with: wanted.with?.filter((name) => nodes?.includes(name) ?? true) ?? nodes,
    readOnly: actual.readOnly || wanted.readOnly,
    require: actual.require === "tpm" ? "tpm" : wanted.require ?? actual.require,
  };
}

/** The entry with the current names of those of its nodes that are members. Guests come by invitation, and stay, unless an edit removes their names. */
function presentTerms({ kept, declared, held, memberOf, isNew, awaited }: ShareFacts): Share {
  const isRemoved = ({ name }: Member) => isNew && awaited?.includes(name) && !declared.with?.includes(name);
  const guests = kept.members.filter((member) =>
    member.only && held && accessTo(held, member) && !isRemoved(member)
  );
  const members = declared.with?.flatMap((name) => memberOf(name) ?? []).filter(({ only }) => !only).concat(
    guests,
  );
  return { ...declared, with: members?.map(({ name }) => name) };
}

function termsOf(kept: StoredMembership, shared: SharedVolume, volume: string): Share {
  const nodes = shared.with &&
    kept.members.filter(({ key }) => shared.with!.has(key)).map(({ name }) => name);
  return { volume, with: nodes, readOnly: shared.isReadOnly, require: shared.require };
}

/** Whether this node last said that it has a copy of the share; undefined if it never said either. */
function lastHolding(kept: StoredMembership, share: OperationId): boolean | undefined {
  let isHeld: boolean | undefined;
  for (const { author, body } of kept.operations) {
    if (author === kept.key && body.kind === "copy" && body.share === share) isHeld = body.isHeld;
  }
  return isHeld;
}
