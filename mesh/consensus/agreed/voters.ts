import { quorumOf, toleranceOf } from "../finality/mod.ts";
import { NineError } from "../../../os/mod.ts";
import type { Signer } from "../../membership/mod.ts";
import type { StoredMembership } from "../../runtime/mod.ts";
import { type Agreement, type Final, needOfReset } from "./agreement.ts";

export interface VotersStatus {
  readonly era: number;
  /** Of the last checkpoint. */
  readonly height: number;
  readonly voters: readonly { readonly name: string; readonly key: string; readonly isReached: boolean }[];
  readonly quorum: number;
  /** How many voters may be away, and how many may lie or have forgotten. */
  readonly tolerates: { readonly away: number; readonly lying: number };
  /** Why nothing becomes final, or why this voter does not vote. */
  readonly trouble?: string;
  /** So many voters are gone for good that waiting cannot help. */
  readonly needsReset?: boolean;
  /** Set if all other members depend on a single voter. */
  readonly warning?: string;
}

export function votersStatus({ replica }: Agreement, kept: StoredMembership): VotersStatus {
  const { era, height, ledger } = replica.final;
  const voters = ledger.voters.map(({ member }) => ({
    name: kept.membership.members.get(member)?.name ?? ledger.nameOf(member),
    key: member,
    isReached: replica.reaches(member),
  }));
  const quorum = quorumOf(voters.length);
  const tolerates = toleranceOf(voters.length);
  const missing = voters.filter(({ isReached }) => !isReached).map(({ name }) => name);
  const reset = needOfReset(replica);
  let error: string | undefined;
  if (kept.self?.removed) error = "This node is removed from the mesh, so it reaches no voter";
  else if (kept.self?.role === "relay") {
    error = "This node takes no part in /agreed, so it does not know the voters: ask a member";
  } else if (!replica.hasEra) {
    error = `Era ${kept.membership.era?.number ?? 0} stands, and no member in reach has its state`;
  } else if (reset) error = `Nothing becomes final: ${reset}`;
  else if (missing.length > tolerates.away) {
    error = `Nothing becomes final: it takes ${quorum} of ${voters.length} voters; missing: ${
      missing.join(", ")
    }. If they are lost for good: lux9 mesh voters --reset`;
  } else if (!replica.isVoting && ledger.voters.some(({ member }) => member === kept.key)) {
    error = "This node votes again once other members have told it what it may have forgotten";
  }
  const hasOthers = kept.members.filter(({ role }) => role !== "relay").length > 1;
  const warning = voters.length === 1 && hasOthers && !error &&
    `${voters[0].name} is the only voter: while it sleeps or is away, no node gets or keeps a lock. ` +
      "Let machines that are always on vote: lux9 mesh voters add NODE";
  return {
    era: era.number,
    height,
    voters,
    quorum,
    tolerates,
    ...error && { trouble: error },
    ...reset && { needsReset: true },
    ...warning && { warning },
  };
}

/** Resolves when the member has agreed, and that is final. */
export async function addVoter(
  agreement: Agreement,
  member: string,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const { replica } = agreement;
  await agreement.decide({ kind: "nominate", member }, signal);
  try {
    const isVoter = () => replica.final.ledger.voters.some((voter) => voter.member === member);
    await agreement.until(isVoter, signal, `${name} has not agreed to vote: is it running?`);
  } catch (thrown) {
    agreement.submit({ kind: "dismiss", member });
    throw thrown;
  }
}

export async function removeVoter(agreement: Agreement, name: string, signal: AbortSignal): Promise<void> {
  const { ledger } = await agreement.decide({ kind: "mark" }, signal);
  const voter = ledger.voters.find(({ member }) => ledger.nameOf(member) === name);
  if (!voter) {
    throw new NineError("ENOENT", `${JSON.stringify(name)} is no voter: lux9 mesh voters lists them`);
  }
  await agreement.decide({ kind: "dismiss", member: voter.member }, signal);
}

/** Begins an era with this node as its only voter. Throws EACCES unless an admin or the recovery key signs. */
export function resetVoters(
  agreement: Agreement,
  kept: StoredMembership,
  signer?: Signer,
  from?: Final,
): void {
  if (kept.self?.removed || kept.self?.role === "relay") {
    throw new NineError("EACCES", "This node is a relay or removed, and cannot vote: reset on a member");
  }
  agreement.replica.reset(
    kept.membership.nextEra,
    (era) => kept.write({ kind: "era", ...era }, signer),
    from,
  );
  agreement.stir();
}
