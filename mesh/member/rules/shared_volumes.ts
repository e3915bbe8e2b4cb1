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
  for (const change of changes.sort(compareAge)) {
    const { body } = change.operation;
    if ("share" in body) {
      if (mayChange(change, body.share)) standing.delete(body.share);
    } else if (body.changes && mayChange(change, body.changes)) {
      standing.set(body.changes, change as Of<"share">);
    }
  }

  const shareWishes = new Map<OperationId, string>();
  for (const { operation: { id } } of firsts) {
    if (standing.has(id)) shareWishes.set(id, standing.get(id)!.operation.body.name);
  }
  const names = uniqueNames(shareWishes);
  const holders = holdersOf(counting, members);
  const guests = Map.groupBy(members.values(), ({ only }) => only?.share);
  const volumes = new Map<OperationId, SharedVolume>();
  for (const { operation: { id, author, body: { volume } } } of firsts) {
    const terms = standing.get(id);
    if (terms === undefined || terms.operation.body.isEnded) continue;
    const { with: listed, isReadOnly, require } = terms.operation.body;
    // A guest and a former owner are added to the list that the admin saw. Any other list has to name them.
    const added = (guests.get(id) ?? [])
      .filter(({ invitation }) => invitation && history.hasSeen(history.get(invitation)!, terms))
      .map(({ key }) => key);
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
export function accessTo(volume: SharedVolume, member: Member): "write" | "read" | undefined {
  if (member.removed || member.role === "relay" && member.only?.share !== volume.id) return undefined;
  if (member.key !== volume.sharer && volume.with?.has(member.key) === false) return undefined;
  if (member.role === "reader" || member.only?.mayWrite === false) return "read";
  return volume.isReadOnly && member.key !== volume.sharer ? "read" : "write";
}
