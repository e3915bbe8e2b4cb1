/**
 * Ties the names in a node's lux9.yaml and policies to keys.
 *
 * The mesh can give a name to another key: when two partitions chose it, when an admission is annulled, or when the node moves to
 * another mesh. Only this node knows which key its owner meant, so it remembers the first one that it saw under each name.
 */
import { lineOf } from "./rules/members.ts";
import type { Key, Membership } from "./types.ts";

export type NameBindings = ReadonlyMap<string, Key>;

/** The key of each name in `written`. A binding moves only to the key's successor, and ends when the name is no longer written. */
export function bindNames(
  before: NameBindings,
  written: Iterable<string>,
  membership: Membership,
): NameBindings {
  const owners = ownersOf(membership);
  const bindings = new Map<string, Key>();
  for (const name of written) {
    const key = before.get(name) ?? owners.get(name);
    if (key !== undefined) bindings.set(name, lineOf(membership.successors, key).at(-1)!);
  }
  return bindings;
}

/**
 * The names whose rights do not simply go to the member of that name. Each maps to the present name of the member that has them,
 * or to null if none has. A guest chooses its own name, so it never has rights by it.
 */
export function rightHolders(bindings: NameBindings, membership: Membership): Map<string, string | null> {
  const holders = new Map<string, string | null>();
  for (const [name, key] of new Map([...ownersOf(membership), ...bindings])) {
    const member = membership.members.get(key);
    if (member === undefined || member.only) holders.set(name, null);
    else if (member.name !== name) holders.set(name, member.removed ? null : member.name);
  }
  return holders;
}

/** The present name for each former name. Unlike the bindings, this is the same on all nodes. */
export function renamedTo(membership: Membership): Map<string, string> {
  const names = Array.from(
    ownersOf(membership),
    ([name, key]) => [name, membership.members.get(key)!.name] as const,
  );
  return new Map(names.filter(([former, present]) => former !== present));
}

/** The key of each present and former name. A reserved name wins against a node that took it concurrently. */
function ownersOf({ members, successors }: Membership): Map<string, Key> {
  const owners = new Map(Array.from(members, ([key, { name }]) => [name, key]));
  for (const [key, { formerNames = [] }] of members) {
    for (const name of formerNames) owners.set(name, lineOf(successors, key).at(-1)!);
  }
  return owners;
}
