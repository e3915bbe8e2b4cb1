import type { CountedOperations, Of } from "./counted_operations.ts";
import { compareAge } from "./history.ts";
import type { Key, Member, OperationId, SharedVolume } from "../types.ts";
import { uniqueNames } from "./unique_names.ts";

/**
 * The volumes that are shared now, by the operation that first shared each. The latest operation on a share wins. A member
 * that replaces another one takes its place, as the sharer and among those who may have the volume.
 */
export function sharedVolumesOf(
  counting: CountedOperations,
  members: ReadonlyMap<Key, Member>,
  successors: ReadonlyMap<Key, Key>,
): Map<OperationId, SharedVolume> {
  const latest = (key: Key) => {
    // A set, because a key that was admitted twice could close a cycle.
    const line = new Set([key]);
    for (const each of line) line.add(successors.get(each) ?? each);
    return [...line].at(-1)!;
  };
  const standing = new Map<OperationId, Of<"share">>();
  const firsts = counting.of("share").filter(({ operation }) => operation.body.changes === undefined);
  for (const first of firsts) standing.set(first.operation.id, first);
  for (const said of [...counting.of("share"), ...counting.of("unshare")].sort(compareAge)) {
    const { body } = said.operation;
    if (body.kind === "unshare") standing.delete(body.share);
    else if (body.changes) standing.set(body.changes, said as Of<"share">);
  }

  const holders = holdersOf(counting, members);
  const names = uniqueNames(
    firsts.flatMap(({ operation: { id } }) => {
      const said = standing.get(id);
      return said ? [{ of: id, name: said.operation.body.name }] : [];
    }),
  );
  const volumes = new Map<OperationId, SharedVolume>();
  for (const { operation: { id, author, body: { volume } } } of firsts) {
    const said = standing.get(id)?.operation.body;
    if (said === undefined) continue;
    const held = holders.get(id) ?? new Map<Key, boolean>();
    if (!held.has(author) && isPresent(members, author)) held.set(author, true);
    volumes.set(id, {
      id,
      volume,
      name: names.get(id) as string,
      sharer: latest(author),
      ...said.with ? { with: new Set(said.with.map(latest)) } : {},
      isReadOnly: said.isReadOnly,
      ...said.require && { require: said.require },
      holders: new Set([...held].flatMap(([key, isHeld]) => isHeld ? [key] : [])),
    });
  }
  return volumes;
}

/** The latest `copy` statement of each current member, by share. */
function holdersOf(
  counting: CountedOperations,
  members: ReadonlyMap<Key, Member>,
): Map<OperationId, Map<Key, boolean>> {
  const holders = new Map<OperationId, Map<Key, boolean>>();
  for (const { operation: { author, body } } of counting.of("copy")) {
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
 * A member's access to a volume; undefined for none. Relays have none. Readers only read, as do all but the sharer if the
 * share is read-only.
 */
export function accessTo(volume: SharedVolume, member: Member): "write" | "read" | undefined {
  if (member.removed || member.role === "relay") return undefined;
  if (member.key !== volume.sharer && volume.with?.has(member.key) === false) return undefined;
  return member.role === "reader" || volume.isReadOnly && member.key !== volume.sharer ? "read" : "write";
}
