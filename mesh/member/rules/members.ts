import { type Bases, ROLES } from "./bases.ts";
import type { CountedOperations } from "./counted_operations.ts";
import type { Decisions } from "./decisions.ts";
import { compareAge, type Entry, type History } from "./history.ts";
import type { Key, Member, Removed } from "../types.ts";
import { uniqueNames, type Wish } from "./unique_names.ts";

/** All nodes that were admitted by operations that count, the most senior first. */
export function membersOf(
  history: History,
  bases: Bases,
  decisions: Decisions,
  counting: CountedOperations,
): { readonly members: Map<Key, Member>; readonly counts: Map<string, number> } {
  const grants = grantsOf(history, counting);
  const counts = countsOf(decisions, counting, grants.keys());
  const names = namesOf(history, counting);
  const pins = pinsOf(decisions, counting);
  const members = new Map<Key, Member>();
  for (const [key, ofKey] of grants) {
    const rank = Math.max(...ofKey.map((grant) => decisions.rankNow(key, grant)));
    const { time, body } = ofKey[0].operation;
    const removal = rank < 0 ? decisions.removalOf(key) : undefined;
    const formerRank = bases.of(ofKey[ofKey.length - 1]).grants.get(key) ?? 0;
    const tpm = pins.has(key) ? pins.get(key) : body.kind === "admit" ? body.tpm : undefined;
    const grant = ofKey.findLast((each) => decisions.rankNow(key, each) === rank)!;
    members.set(key, {
      key,
      name: names.get(key) as string,
      role: ROLES[removal ? formerRank : rank],
      ...ROLES[rank] === "relay" && grantsVault(history, grant) && { isVault: true },
      since: time,
      ...body.kind === "admit" ? { invitation: body.invitation } : {},
      isForked: removal === undefined && history.isForked(key),
      ...tpm && { tpm },
      ...removal
        ? {
          removed: {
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
  return { members, counts: new Map(all.sort(([, a], [, b]) => a - b)) };
}

function grantsVault(history: History, { operation: { body } }: Entry): boolean {
  const terms = body.kind === "admit" ? history.get(body.invitation)?.operation.body : body;
  return (terms?.kind === "invite" || terms?.kind === "role") && terms.isVault === true;
}

/** The latest word of an admin on each member's TPM. It replaces the pin of the admission. */
function pinsOf(decisions: Decisions, counting: CountedOperations): Map<Key, Member["tpm"]> {
  return new Map(
    counting.of("tpm").filter((entry) => decisions.rankOfAuthor(entry) >= ROLES.indexOf("admin"))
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
 * their names, so that nobody can impersonate them.
 */
function namesOf(history: History, counting: CountedOperations, before?: Entry): Map<Key, string> {
  const [first] = history.entries;
  const isEarlier = (at: Entry) => before === undefined || compareAge(at, before) < 0;
  const given: (Wish<Key> & { readonly at: Entry })[] = [];
  const wished: Wish<Key>[] = [];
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
  const last = new Map<Key, Wish<Key>>();
  for (const wish of [...given, ...wished]) if (!last.has(wish.of)) last.set(wish.of, wish);
  return uniqueNames(last.values());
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
    for (const [former, name] of namesOf(history, counting, at)) {
      if (name === terms.replaces && former !== key && members.get(former)?.removed) {
        successors.set(former, key);
      }
    }
  }
  return successors;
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
