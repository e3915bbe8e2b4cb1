import {
  accessTo,
  type Body,
  type Count,
  type Key,
  type Membership,
  type SharedVolume,
} from "../../membership/mod.ts";
import type { Rights } from "../../../state/volume/mod.ts";

/** The sharer and the admins are a shared volume's authorities. A state transfer from any other member has to be confirmed. */
export function isAuthority(membership: Membership, shared: SharedVolume, key: Key): boolean {
  const member = membership.members.get(key);
  return member !== undefined && !member.removed && (key === shared.sharer || member.role === "admin");
}

/** The write rights that the replica of member `self` enforces, by the current membership. */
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

/** An author of records in a local replica, with the number of its last record. */
export interface AuthorHere extends Count {
  /** The public key that signs this author's records. */
  readonly key: Uint8Array;
}

/** The version vector of the local replicas, restricted to a member's authors. */
export function workOf({ volumeKeys }: Membership, member: Key, authors: Iterable<AuthorHere>): Count[] {
  return Array.from(authors)
    .filter(({ key }) => volumeKeys.get(key.toHex()) === member)
    .map(({ author, number }) => ({ author, number }));
}

/**
 * Operations that announce records which this replica accepted from members who have since lost the right to write, beyond
 * the mesh's counts. They were accepted in good faith, so all replicas must accept them too. Otherwise replicas that meet
 * only through a reader would never converge.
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
    const member = membership.members.get(membership.volumeKeys.get(key.toHex()) ?? "");
    if (member === undefined || member.key === self || accessTo(shared, member) === "write") continue;
    if (number <= (membership.counts.get(author) ?? 0)) continue;
    taken.set(member.key, [...taken.get(member.key) ?? [], { author, number }]);
  }
  return Array.from(taken, ([member, counts]) => ({ kind: "taken", member, counts }));
}
