import { Buffer } from "node:buffer";
import {
  accessTo,
  type Body,
  type Count,
  type Key,
  type Membership,
  type SharedVolume,
} from "../member/mod.ts";
import type { Rights } from "../../state/volume/mod.ts";

/** Whether a member's word counts for all copies of a shared volume: the sharer's, and that of admins. A state that came from another one is to be confirmed. */
export function isWordFinal(membership: Membership, shared: SharedVolume, key: Key): boolean {
  const member = membership.members.get(key);
  return member !== undefined && !member.removed && (key === shared.sharer || member.role === "admin");
}

/** Who may change a shared volume, by what holds in the mesh now, for the copy of member `self`. */
export function volumeRights(membership: Membership, shared: SharedVolume, self: Key): Rights {
  const changers = new Set<Key>();
  for (const [key, member] of membership.members) if (accessTo(shared, member) === "write") changers.add(key);
  return {
    isReader: !changers.has(self),
    members: membership.volumeKeys,
    names: new Map(Array.from(membership.members, ([key, { name }]) => [key, name])),
    changers,
    counts: membership.counts,
  };
}

/** Whose records a copy has, and how many. */
export interface AuthorHere extends Count {
  /** The public key of the copy that writes as this author. */
  readonly key: Uint8Array;
}

/** What copies here have of a member's work. */
export function workOf({ volumeKeys }: Membership, member: Key, authors: Iterable<AuthorHere>): Count[] {
  return Array.from(authors)
    .filter(({ key }) => volumeKeys.get(Buffer.from(key).toString("hex")) === member)
    .map(({ author, number }) => ({ author, number }));
}

/**
 * What a copy has of the work of members that may not change it any more, beyond what the mesh counts. It was taken while they were allowed to, or before that was heard here, so all others are to take it,
 * too: else copies that meet only by way of a reader would stay different.
 */
export function takenWork(
  membership: Membership,
  shared: SharedVolume,
  self: Key,
  authors: readonly AuthorHere[],
): Body[] {
  const own = membership.members.get(self);
  if (own === undefined || own.removed || own.role !== "admin" && own.role !== "member") return [];
  const taken = new Map<Key, Count[]>();
  for (const { author, number, key } of authors) {
    const member = membership.members.get(membership.volumeKeys.get(Buffer.from(key).toString("hex")) ?? "");
    if (member === undefined || member.key === self || accessTo(shared, member) === "write") continue;
    if (number <= (membership.counts.get(author) ?? 0)) continue;
    taken.set(member.key, [...taken.get(member.key) ?? [], { author, number }]);
  }
  return Array.from(taken, ([member, counts]) => ({ kind: "taken", member, counts }));
}
