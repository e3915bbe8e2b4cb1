import type { BodyOf } from "../bodies.ts";
import type { Bases } from "./bases.ts";
import { CountedOperations } from "./counted_operations.ts";
import type { Decisions } from "./decisions.ts";
import { compareAge, type History } from "./history.ts";
import { membersOf, successorsOf } from "./members.ts";
import { sharedVolumesOf } from "./shared_volumes.ts";
import type { Invitation, Key, Member, Membership, OperationId } from "../types.ts";

/** Computes the membership from all operations of a mesh. */
export function membershipOf(history: History, bases: Bases, decisions: Decisions): Membership {
  const [{ operation: { id, author, body } }] = history.entries;
  const { name, recovery } = body as BodyOf<"found">;
  const counting = new CountedOperations(history, decisions);
  const { members, counts } = membersOf(history, bases, decisions, counting);
  return {
    ...{ id, name, founder: author, recovery, members },
    invitations: invitationsOf(bases, decisions, counting),
    volumeKeys: volumeKeysOf(counting, members),
    volumes: sharedVolumesOf(counting, members, successorsOf(history, counting, members)),
    counts,
    ...erasOf(history, decisions),
    refused: new Map(Array.from(decisions.refused, ([{ operation }, reason]) => [operation.id, reason])),
  };
}

/** An era that skips a number is ignored. Of two with one number the younger one stands. */
function erasOf(history: History, decisions: Decisions): Pick<Membership, "era" | "nextEra"> {
  let era: Membership["era"];
  let nextEra = 1;
  for (
    const entry of history.entries.filter(({ operation }) => operation.body.kind === "era").sort(compareAge)
  ) {
    const body = entry.operation.body as BodyOf<"era">;
    if (body.number > nextEra) continue;
    if (body.number === nextEra) nextEra++;
    if (decisions.counts(entry) && body.number >= (era?.number ?? 0)) {
      era = { ...body, id: entry.operation.id };
    }
  }
  return { era, nextEra };
}

function invitationsOf(
  bases: Bases,
  decisions: Decisions,
  counting: CountedOperations,
): Map<OperationId, Invitation> {
  const admissions = Map.groupBy(counting.of("admit"), ({ operation }) => operation.body.invitation);
  const invitations = new Map<OperationId, Invitation>();
  for (const entry of counting.of("invite")) {
    const { id, author, body: { kind: _, ...terms } } = entry.operation;
    const isVoid = !decisions.hasNow(bases.of(entry).uses[0]);
    const joined = admissions.get(id)?.map(({ operation }) => operation.body.key) ?? [];
    invitations.set(id, { id, by: author, ...terms, joined, isVoid });
  }
  return invitations;
}

/** Of several claims to a key, one with a proof wins; then one of a current member; then the oldest. */
function volumeKeysOf(counting: CountedOperations, members: ReadonlyMap<Key, Member>): Map<Key, Key> {
  const claims = new Map<Key, { readonly member: Key; readonly strength: number }>();
  for (const { operation: { author, body } } of counting.of("volume-keys")) {
    const strength = members.get(author)?.removed ? 0 : 1;
    for (const { key, proof } of body.keys) {
      const claim = { member: author, strength: strength + (proof ? 2 : 0) };
      if (claim.strength > (claims.get(key)?.strength ?? -1)) claims.set(key, claim);
    }
  }
  return new Map(Array.from(claims, ([key, { member }]) => [key, member]));
}
