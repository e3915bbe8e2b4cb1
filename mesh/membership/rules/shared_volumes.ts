import type { CountedOperations, Of } from "./counted_operations.ts";
import { compareAge, type Entry, type History } from "./history.ts";
import type { Key, Member, Membership, OperationId, SharedVolume } from "../types.ts";
import { lineOf } from "./members.ts";
import { uniqueNames } from "./unique_names.ts";

/**
 * The volumes that are shared now, by the operation that first shared each. The latest operation on a share wins. A member
 * that replaces another one takes its place, as the sharer and among those who may have the volume.
 */
export function sharedVolumesOf(
  history: History,
  counting: CountedOperations,
  members: ReadonlyMap<Key, Member>,
  successors: ReadonlyMap<Key, Key>,
): Pick<Membership, "volumes" | "shareWishes" | "handedOwners"> {
  const latest = (key: Key) => lineOf(successors, key).at(-1)!;
  const handOvers = Map.groupBy(
    counting.ofAdmins("hand-over").filter(({ operation }) => members.has(operation.body.member)),
    ({ operation }) => operation.body.share,
  );

  /** A former owner loses the changes that the hand-over had not seen, just as a removed member does. */
  function mayChange(change: Entry, share: OperationId): boolean {
    const { author, body } = change.operation;
    const isOfFirstRules = body.kind === "share" || body.kind === "unshare";
    const all = handOvers.get(share);
    if (all === undefined) return isOfFirstRules;
    if (counting.isBy("admin", change)) return true;
    const next = all.find((handOver) => compareAge(handOver, change) > 0);
    if (next && !history.hasSeen(next, change)) return false;
    const last = all.findLast((handOver) => compareAge(handOver, change) < 0);
    if (last === undefined) return isOfFirstRules;
    return counting.isBy("member", change) && lineOf(successors, last.operation.body.member).includes(author);
  }

  const standing = new Map<OperationId, Of<"share" | "owner-share">>();
  const firsts = counting.of("share").filter(({ operation }) => operation.body.changes === undefined);
  for (const first of firsts) standing.set(first.operation.id, first);
  const changes = (["share", "unshare", "owner-share", "owner-unshare"] as const).flatMap((kind) =>
    counting.of(kind)
  );
  /** The last `unshare` or list of members of each share. */
  const restrictions = new Map<OperationId, { change: Entry; listed: readonly Key[] }>();
  for (const change of changes.sort(compareAge)) {
    const { body } = change.operation;
    const share = "share" in body ? body.share : body.changes;
    if (share === undefined || !mayChange(change, share)) continue;
    if ("share" in body) standing.delete(share);
    else standing.set(share, change as Of<"share">);
    const listed = "share" in body ? [] : body.with;
    if (listed) restrictions.set(share, { change, listed });
  }

  const shareWishes = new Map<OperationId, string>();
  for (const { operation: { id } } of firsts) {
    if (standing.has(id)) shareWishes.set(id, standing.get(id)!.operation.body.name);
  }
  const names = uniqueNames(shareWishes);
  const holders = holdersOf(counting, members);
  const allGuests = Map.groupBy(members.values(), ({ only }) => only?.share);
  const invitations = Map.groupBy(counting.of("invite"), ({ operation }) => operation.body.only?.share);
  const volumes = new Map<OperationId, SharedVolume>();
  for (const { operation: { id, author, body: { volume } } } of firsts) {
    const terms = standing.get(id);
    if (terms === undefined || terms.operation.body.isEnded) continue;
    const { with: listed, isReadOnly, require } = terms.operation.body;
    // A restriction ends the guests that it does not name. Sharing with all nodes again does not bring them back.
    const restriction = restrictions.get(id);
    const guestInvitations = new Set(
      invitations.get(id)?.filter((entry) => !restriction || history.hasSeen(entry, restriction.change)).map((
        { operation },
      ) => operation.id),
    );
    const guests = (allGuests.get(id) ?? [])
      .filter(({ key, invitation }) => guestInvitations.has(invitation!) || restriction?.listed.includes(key))
      .map(({ key }) => key);
    // A former owner is added to the list that the hand-over saw. Any other list has to name it.
    const added = [...guests];
    let owner = author;
    for (const handOver of handOvers.get(id) ?? []) {
      if (history.hasSeen(handOver, terms)) added.push(owner);
      owner = handOver.operation.body.member;
    }
    const held = holders.get(id) ?? new Map<Key, boolean>();
    if (!held.has(author) && isPresent(members, author)) held.set(author, true);
    volumes.set(id, {
      id,
      volume,
      name: names.get(id) as string,
      sharer: latest(owner),
      ...listed && { with: new Set([...listed, ...added].map(latest)) },
      ...invitations.has(id) && { guests: new Set(guests), guestInvitations },
      isReadOnly,
      ...require && { require },
      holders: new Set([...held].flatMap(([key, isHeld]) => isHeld ? [key] : [])),
    });
  }
  const handedOwners = new Map(
    Array.from(handOvers, ([id, all]) => [id, latest(all.at(-1)!.operation.body.member)]),
  );
  return { volumes, shareWishes, handedOwners };
}

/** The latest `copy` statement of each current member, by share. */
function holdersOf(
  counting: CountedOperations,
  members: ReadonlyMap<Key, Member>,
): Map<OperationId, Map<Key, boolean>> {
  const holders = new Map<OperationId, Map<Key, boolean>>();
  const ofGuests = counting.of("guest-copy").filter(({ operation: { author, body } }) => {
    const member = members.get(author);
    // A guest may have become a full member since.
    return member?.role !== "relay" || member.only?.share === body.share;
  });
  for (const { operation: { author, body } } of [...counting.of("copy"), ...ofGuests].sort(compareAge)) {
    if (!isPresent(members, author)) continue;
    holders.getOrInsert(body.share, new Map()).set(author, body.isHeld);
  }
  return holders;
}

function isPresent(members: ReadonlyMap<Key, Member>, key: Key): boolean {
  const member = members.get(key);
  return member !== undefined && member.removed === undefined;
}

/**
 * A member's access to a volume; undefined for none. Relays have none, and guests only to their own volume. Readers only read,
 * as do all but the sharer if the share is read-only.
 */
export function accessTo(
  volume: Pick<SharedVolume, "sharer" | "with" | "guests" | "isReadOnly">,
  member: Member,
): "write" | "read" | undefined {
  if (member.removed || member.role === "relay" && !volume.guests?.has(member.key)) return undefined;
  if (member.key !== volume.sharer && volume.with?.has(member.key) === false) return undefined;
  if (member.role === "reader" || member.only?.mayWrite === false) return "read";
  return volume.isReadOnly && member.key !== volume.sharer ? "read" : "write";
}
