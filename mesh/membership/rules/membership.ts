import type { BodyOf } from "../bodies.ts";
import type { Bases } from "./bases.ts";
import { CountedOperations } from "./counted_operations.ts";
import type { Decisions } from "./decisions.ts";
import { compareAge, type History } from "./history.ts";
import { membersOf, successorsOf } from "./members.ts";
import { sharedVolumesOf } from "./shared_volumes.ts";
import type { Invitation, Key, Member, Membership, Operation, OperationId } from "../types.ts";
import { isSignedBy, volumeKeyStatement } from "../key.ts";

/** The highest rule set that this version knows. A rollback reads this line from the other version's source. */
export const RULE_SET = 2;

/** Whether each claim of a guest has its proofs. The membership is computed often, and signatures are slow. */
const provenClaims = new WeakMap<Operation, boolean>();

/** Computes the membership from all operations of a mesh. */
export function membershipOf(history: History, bases: Bases, decisions: Decisions): Membership {
  const [{ operation: { id, author, body } }] = history.entries;
  const { name, recovery } = body as BodyOf<"found">;
  const counting = new CountedOperations(history, decisions);
  const { members, counts, wishes } = membersOf(history, bases, decisions, counting);
  const successors = successorsOf(history, counting, members);
  return {
    id,
    name,
    founder: author,
    recovery,
    members,
    wishes,
    successors,
    ruleSet: ruleSetOf(counting),
    invitations: invitationsOf(bases, decisions, counting),
    volumeKeys: volumeKeysOf(id, counting, members),
    ...sharedVolumesOf(history, counting, members, successors),
    counts,
    ...erasOf(history, decisions),
    refused: new Map(Array.from(decisions.refused, ([{ operation }, reason]) => [operation.id, reason])),
  };
}

function ruleSetOf(counting: CountedOperations): number {
  const usesSecond = counting.ofAdmins("cancel").length > 0 || counting.ofAdmins("hand-over").length > 0 ||
    counting.of("rename").some(({ operation }) => operation.body.former !== undefined) ||
    counting.of("invite").some(({ operation }) => operation.body.only !== undefined);
  return usesSecond ? 2 : 1;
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
  const cancelled = new Set(counting.ofAdmins("cancel").map(({ operation }) => operation.body.invitation));
  const invitations = new Map<OperationId, Invitation>();
  for (const entry of counting.of("invite")) {
    const { id, author, body: { kind: _, ...terms } } = entry.operation;
    const isVoid = !decisions.hasNow(bases.of(entry).uses[0]);
    const joined = admissions.get(id)?.map(({ operation }) => operation.body.key) ?? [];
    invitations.set(id, {
      id,
      by: author,
      ...terms,
      joined,
      isVoid,
      ...cancelled.has(id) && { isCancelled: true },
    });
  }
  return invitations;
}

/** Of several claims to a key, one with a proof wins; then one of a current member; then the oldest. */
function volumeKeysOf(
  mesh: OperationId,
  counting: CountedOperations,
  members: ReadonlyMap<Key, Member>,
): Map<Key, Key> {
  const claims = new Map<Key, { readonly member: Key; readonly strength: number }>();
  const ofGuests = counting.of("guest-keys").filter(({ operation }) =>
    provenClaims.getOrInsertComputed(
      operation,
      () =>
        operation.body.keys.every(({ key, proof }) =>
          proof && isSignedBy(key, volumeKeyStatement(mesh, operation.author), proof)
        ),
    )
  );
  for (
    const { operation: { author, body } } of [...counting.of("volume-keys"), ...ofGuests].sort(compareAge)
  ) {
    const strength = members.get(author)?.removed ? 0 : 1;
    for (const { key, proof } of body.keys) {
      const claim = { member: author, strength: strength + (proof ? 2 : 0) };
      if (claim.strength > (claims.get(key)?.strength ?? -1)) claims.set(key, claim);
    }
  }
  return new Map(Array.from(claims, ([key, { member }]) => [key, member]));
}
