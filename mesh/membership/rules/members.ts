import { type Bases, ROLES } from "./bases.ts";
import type { CountedOperations } from "./counted_operations.ts";
import type { Decisions } from "./decisions.ts";
import { compareAge, type Entry, type History } from "./history.ts";
import type { Key, Member, Membership, Removed } from "../types.ts";
import { uniqueNames } from "./unique_names.ts";

/** All nodes that were admitted by operations that count, the most senior first. */
export function membersOf(
  history: History,
  bases: Bases,
  decisions: Decisions,
  counting: CountedOperations,
): Pick<Membership, "members" | "counts" | "wishes"> {
  const grants = grantsOf(history, counting);
  const counts = countsOf(decisions, counting, grants.keys());
  const wishes = wishesOf(history, counting);
  const names = uniqueNames(wishes);
  const renames = Map.groupBy(counting.of("rename"), ({ operation }) => operation.body.member);
  const pins = pinsOf(counting);
  const members = new Map<Key, Member>();
  for (const [key, ofKey] of grants) {
    const rank = Math.max(...ofKey.map((grant) => decisions.rankNow(key, grant)));
    const { time, body } = ofKey[0].operation;
    const removal = rank < 0 ? decisions.removalOf(key) : undefined;
    const formerRank = bases.of(ofKey[ofKey.length - 1]).grants.get(key) ?? 0;
    const tpm = pins.has(key) ? pins.get(key) : body.kind === "admit" ? body.tpm : undefined;
    const grant = ofKey.findLast((each) => decisions.rankNow(key, each) === rank)!;
    const adminGrant = ofKey.find((each) => bases.of(each).grants.get(key) === ROLES.indexOf("admin"));
    const formerNames = new Set(renames.get(key)?.flatMap(({ operation }) => operation.body.former ?? []));
    formerNames.delete(names.get(key)!);
    const { isVault, only } = relayTerms(history, grant);
    members.set(key, {
      key,
      name: names.get(key) as string,
      role: ROLES[removal ? formerRank : rank],
      ...ROLES[rank] === "relay" && isVault && { isVault },
      ...only && { only },
      ...formerNames.size > 0 && { formerNames: [...formerNames] },
      since: time,
      ...body.kind === "admit" ? { invitation: body.invitation } : {},
      isForked: removal === undefined && history.isForked(key),
      ...tpm && { tpm },
      ...removal
        ? {
          removed: {
            ...adminGrant && !decisions.isRemovalFinal(key, adminGrant) && { isReversible: true },
            by: removal.operation.author,
            time: removal.operation.time,
            counts: counts.get(key) as Removed["counts"],
          },
        }
        : {},
    });
  }
  // A dishonest member may name another member's author, so the highest number wins.
  const all = [...counts.values()].flatMap((ofMember) => [...ofMember]);
  return { members, wishes, counts: new Map(all.sort(([, a], [, b]) => a - b)) };
}

/** Reads from a grant whether its relay is really a vault node or a guest. */
function relayTerms(history: History, { operation: { body } }: Entry): Pick<Member, "isVault" | "only"> {
  const terms = body.kind === "admit" ? history.get(body.invitation)?.operation.body : body;
  if (terms?.kind !== "invite" && terms?.kind !== "role") return {};
  return {
    isVault: terms.isVault,
    ...terms.kind === "invite" && terms.role === "relay" && { only: terms.only },
  };
}

/** The latest word of an admin on each member's TPM. It replaces the pin of the admission. */
function pinsOf(counting: CountedOperations): Map<Key, Member["tpm"]> {
  return new Map(
    counting.ofAdmins("tpm")
      .map(({ operation: { author, body: { member, tpm } } }) => [member, tpm && { ...tpm, by: author }]),
  );
}

/** The operations that gave roles to each key, oldest first. */
function grantsOf(history: History, counting: CountedOperations): Map<Key, Entry[]> {
  const [first] = history.entries;
  const grants = new Map<Key, Entry[]>([[first.operation.author, [first]]]);
  const grant = (key: Key, entry: Entry) => grants.getOrInsert(key, []).push(entry);
  for (const entry of counting.of("admit")) grant(entry.operation.body.key, entry);
  for (const entry of counting.of("role")) grant(entry.operation.body.member, entry);
  return grants;
}

/**
 * A name belongs to its first holder until an admin assigns it; of several assignments the latest wins. Removed members keep
 * their names, so that nobody can impersonate them. Every release reads names in this way, so it must not change: stable_names.ts
 * writes further operations instead.
 */
function wishesOf(history: History, counting: CountedOperations, before?: Entry): Map<Key, string> {
  const [first] = history.entries;
  const isEarlier = (at: Entry) => before === undefined || compareAge(at, before) < 0;
  const given: { of: Key; name: string; at: Entry }[] = [];
  const wished: { of: Key; name: string }[] = [];
  if (first.operation.body.kind === "found") {
    wished.push({ of: first.operation.author, name: first.operation.body.founder });
  }
  for (const at of counting.of("admit").filter(isEarlier)) {
    const { key, name, invitation } = at.operation.body;
    const terms = history.get(invitation)?.operation.body;
    if (terms?.kind === "invite" && terms.replaces) given.push({ of: key, name: terms.replaces, at });
    else wished.push({ of: key, name });
  }
  for (const at of counting.of("rename").filter(isEarlier)) {
    given.push({ of: at.operation.body.member, name: at.operation.body.name, at });
  }
  given.sort((a, b) => compareAge(b.at, a.at));
  const wishes = new Map<Key, string>();
  for (const { of, name } of [...given, ...wished]) wishes.getOrInsert(of, name);
  return wishes;
}

/** For each removed member whose name was given away by `invite --replace`: the member that joined by that invitation. */
export function successorsOf(
  history: History,
  counting: CountedOperations,
  members: ReadonlyMap<Key, Member>,
): Map<Key, Key> {
  const successors = new Map<Key, Key>();
  for (const at of counting.of("admit")) {
    const { key, invitation } = at.operation.body;
    const terms = history.get(invitation)?.operation.body;
    if (terms?.kind !== "invite" || terms.replaces === undefined) continue;
    const former = terms.predecessor ??
      uniqueNames(wishesOf(history, counting, at)).entries().find(([, name]) => name === terms.replaces)?.[0];
    if (former !== undefined && former !== key && members.get(former)?.removed) successors.set(former, key);
  }
  return successors;
}

/** A key, and the keys that have replaced it one after the other. */
export function lineOf(successors: ReadonlyMap<Key, Key>, key: Key): Key[] {
  // A set, because a key that was admitted twice could close a cycle.
  const line = new Set([key]);
  for (const each of line) line.add(successors.get(each) ?? each);
  return [...line];
}

/** For each member, the version vector from its removals and from `taken` operations. */
function countsOf(
  decisions: Decisions,
  counting: CountedOperations,
  keys: Iterable<Key>,
): Map<Key, Map<string, number>> {
  const counts = new Map(Array.from(keys, (key) => [key, new Map<string, number>()]));
  const add = (key: Key, entry: Entry) => {
    const { body } = entry.operation;
    const ofKey = counts.get(key);
    if (!ofKey || body.kind !== "remove" && body.kind !== "leave" && body.kind !== "taken") return;
    // Every member may leave, but only one that may write can vouch for records.
    if (body.kind === "leave" && decisions.rankOfAuthor(entry) < ROLES.indexOf("member")) return;
    for (const { author, number } of body.counts) ofKey.set(author, Math.max(ofKey.get(author) ?? 0, number));
  };
  for (const key of counts.keys()) for (const change of decisions.changesOf(key)) add(key, change);
  for (const entry of counting.of("taken")) add(entry.operation.body.member, entry);
  return counts;
}
