import { VOTERS_MAX } from "../finality/mod.ts";
import type { Ledger } from "./ledger.ts";
import { type Outcome, refuse } from "./outcome.ts";
import { keepersOf, withFirstRuleSet } from "./rule_sets.ts";
import type { Context, Origin } from "./rules.ts";

/** A nominee has this many heights to agree, which shows that it runs and has the state. */
const NOMINATION_HEIGHTS = 100;

export function nominate(ledger: Ledger, member: string, { height }: Context): Outcome {
  if (isVoter(ledger, member)) return { ledger };
  if (!canVote(ledger, member)) {
    return refuse(ledger, "EINVAL", `${ledger.nameOf(member)} is a relay or no member, and cannot vote`);
  }
  if (ledger.voters.length >= VOTERS_MAX) {
    return refuse(ledger, "EINVAL", `There are ${VOTERS_MAX} voters, which is the limit: remove one first`);
  }
  return { ledger: ledger.with("nominees", member, height) };
}

export function isNominated(ledger: Ledger, member: string, height: number): boolean {
  return height <= (ledger.get("nominees", member) ?? -Infinity) + NOMINATION_HEIGHTS &&
    canVote(ledger, member) && ledger.voters.length < VOTERS_MAX;
}

/** A nominee becomes a voter, or a voter gets a new key. */
export function enlist(ledger: Ledger, { author: member, key }: Origin, { height }: Context): Outcome {
  const { voters } = ledger;
  const at = voters.findIndex((voter) => voter.member === member);
  if (at >= 0 ? voters[at].key === key : !isNominated(ledger, member, height)) return { ledger };
  const next = at >= 0 ? voters.with(at, { member, key }) : [...voters, { member, key }];
  return { ledger: ledger.with("voters", "", next).with("nominees", member, undefined) };
}

export function dismiss(ledger: Ledger, member: string): Outcome {
  if (!isVoter(ledger, member)) return { ledger: ledger.with("nominees", member, undefined) };
  if (ledger.voters.length === 1) {
    return refuse(ledger, "EINVAL", `${ledger.nameOf(member)} is the last voter: add another one first`);
  }
  return { ledger: ledger.with("voters", "", ledger.voters.filter((voter) => voter.member !== member)) };
}

/** A key has lied: it votes no more, unless it is the last voter's, and its blocks count no more. */
export function convict(ledger: Ledger, key: string): Ledger {
  const chain = ledger.get("chains", key);
  if (!chain || chain.hasLied) return ledger;
  const next = ledger.with("chains", key, { ...chain, hasLied: true });
  return ledger.voters.some((voter) => voter.key === key) ? dismiss(next, chain.author).ledger : next;
}

export function addOperations(ledger: Ledger, offered: readonly string[], { rules, era }: Context): Ledger {
  const log = Array.from(
    { length: ledger.size("operations") },
    (_, at) => ledger.get("operations", `${at}`)!,
  );
  const { added, members } = rules.membership(log, offered);
  if (added.length === 0) return ledger;
  const keepers = new Set(keepersOf(ledger));
  for (const [at, operation] of added.entries()) {
    ledger = ledger.with("operations", `${log.length + at}`, operation);
  }
  for (const [key, { name }] of ledger.all("members")) {
    if (!members.has(key)) ledger = ledger.with("members", key, { name, role: "removed" });
  }
  for (const [key, { name, role }] of members) {
    const old = ledger.get("members", key);
    if (old?.name !== name || old.role !== role) ledger = ledger.with("members", key, { name, role });
  }
  for (const { member } of ledger.voters) {
    if (!canVote(ledger, member)) ledger = dismiss(ledger, member).ledger;
  }
  return keepersOf(ledger).every((member) => keepers.has(member)) ? ledger : withFirstRuleSet(ledger, era);
}

function isVoter(ledger: Ledger, member: string): boolean {
  return ledger.voters.some((voter) => voter.member === member);
}

function canVote(ledger: Ledger, member: string): boolean {
  const role = ledger.get("members", member)?.role;
  return role !== undefined && role !== "removed" && role !== "relay";
}
