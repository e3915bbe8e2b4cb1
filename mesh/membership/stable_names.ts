/**
 * Keeps the names of nodes and shares from changing as a side effect.
 *
 * Every release assigns all names anew after each operation, so one change can move `pi-2` to `pi-3`. That reading has to stay,
 * or old and new nodes would disagree. So the writer foresees the effect, and prevents it with operations that every release knows.
 */
import { NineError } from "../../os/mod.ts";
import type { Body, BodyOf } from "./bodies.ts";
import { checkName } from "./fields.ts";
import { lineOf } from "./rules/members.ts";
import { freeName, uniqueNames } from "./rules/unique_names.ts";
import type { Key, Member, Membership, OperationId, SharedVolume } from "./types.ts";

/** The operations by which an admin admits a node, in the order in which they are written. */
export function admitting(membership: Membership, admission: BodyOf<"admit">): Body[] {
  const { key, invitation } = admission;
  const { replaces } = membership.invitations.get(invitation)!;
  if (replaces !== undefined) return [...pinsBefore(membership, key, replaces), admission];
  const others = [...membership.members.values()].filter((member) => member.key !== key);
  const name = freeName(
    admission.name,
    others.flatMap(({ name, formerNames = [] }) => [name, ...formerNames]),
  );
  // A numbered name is pinned at once. Otherwise the loser of a clash between two partitions could take it.
  return /-\d+$/.test(name) ? [admission, { kind: "rename", member: key, name }] : [admission];
}

/** The operations that give a member a new name. Throws EEXIST if that name is taken or reserved. */
export function renaming(membership: Membership, { key, name: former }: Member, name: string): Body[] {
  checkName(name, "node");
  for (const other of membership.members.values()) {
    const isReserved = other.formerNames?.includes(name) &&
      !lineOf(membership.successors, other.key).includes(key);
    if (other.name !== name && !isReserved) continue;
    const reason = isReserved
      ? `is reserved, because ${other.name} had it`
      : other.removed
      ? "is reserved, because a removed node had it"
      : "is in use";
    throw new NineError("EEXIST", `The name ${name} ${reason}: choose another one`);
  }
  return [...pinsBefore(membership, key, name), { kind: "rename", member: key, name, former }];
}

/** Assigns their present names to the members that would lose them when `key` gets `name`. */
function pinsBefore({ members, wishes }: Membership, key: Key, name: string): Body[] {
  const pins = new Map<Key, string>();
  const bystanders = [...members.values()].filter((member) => member.key !== key && member.name !== name);
  for (;;) {
    const unpinned = [...wishes].filter(([other]) => other !== key && !pins.has(other));
    const names = uniqueNames([[key, name], ...pins, ...unpinned]);
    const moved = bystanders.filter((member) => names.get(member.key) !== member.name);
    if (moved.length === 0) return Array.from(pins, ([member, name]) => ({ kind: "rename", member, name }));
    for (const member of moved) pins.set(member.key, member.name);
  }
}

/** The name for a `share` operation: the one that the share `id` has, or else one that no other share has. */
export function shareName({ shareWishes }: Membership, wanted: string, id?: OperationId): string {
  const names = uniqueNames(shareWishes);
  return id && names.get(id) || freeName(wanted, names.values());
}

/** The operation that ends a share. If another share would move up to its name, it goes on occupying that. */
export function unsharing({ shareWishes, volumes }: Membership, { id, volume, name }: SharedVolume): Body {
  const names = uniqueNames([...shareWishes].filter(([other]) => other !== id));
  const movesOthers = volumes.values().some((other) => other.id !== id && names.get(other.id) !== other.name);
  if (!movesOthers) return { kind: "unshare", share: id };
  return { kind: "share", changes: id, volume, name, with: [], isReadOnly: false, isEnded: true };
}
