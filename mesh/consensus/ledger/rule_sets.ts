/**
 * Which rules the ledger follows. All nodes must compute the same state, so a later rule set starts at a checkpoint that proves
 * that every member supports it. It ends with its era, and when a member is added, who may run an earlier version.
 *
 * 1. The first rules.
 * 2. A mark can drop a lease, and locks have room of their own beside claims.
 * 3. Policies have the action `borrow`.
 */
import type { Of } from "./change.ts";
import type { Ledger } from "./ledger.ts";
import type { Context } from "./rules.ts";

/** The latest rule set of this version. */
export const RULE_SET = 3;
export const DROP_RULE_SET = 2;
export const BORROW_RULE_SET = 3;

/** The text that a member's identity signs to say that it can follow the rule sets up to this one. */
export function supportText(ruleSet: number): string {
  return `lux9 supports agreed rules ${ruleSet}`;
}

function ruleSetOf(ledger: Ledger, era: string): number {
  return ledger.count("counters", counterOf(era)) || 1;
}

/** A rule set applies from the checkpoint after its adoption, and no longer in the one that adds a member. */
export function ruleSetInForce(ledger: Ledger, { last, era }: Context): number {
  return Math.min(ruleSetOf(last, era), ruleSetOf(ledger, era));
}

/** The members that keep a ledger. */
export function keepersOf(ledger: Ledger): string[] {
  return ledger.all("members").flatMap(([key, { role }]) =>
    role === "removed" || role === "relay" ? [] : key
  );
}

/** Without the support of all it changes nothing and is not refused: an earlier version sees only a mark. */
export function adopt(
  ledger: Ledger,
  supports: NonNullable<Of<"mark">["adopt"]>,
  author: string,
  { era, rules: { crypto } }: Context,
): Ledger {
  const byMember = new Map(supports.map((support) => [support.member, support]));
  let lowest = Infinity;
  for (const member of keepersOf(ledger)) {
    const support = byMember.get(member);
    if (!support || support.ruleSet <= ruleSetOf(ledger, era)) return ledger;
    // The block's signature stands for its author's.
    if (member !== author && !crypto.verify(member, supportText(support.ruleSet), support.signature)) {
      return ledger;
    }
    lowest = Math.min(lowest, support.ruleSet);
  }
  return lowest === Infinity ? ledger : ledger.with("counters", counterOf(era), lowest);
}

export function withFirstRuleSet(ledger: Ledger, era: string): Ledger {
  return ruleSetOf(ledger, era) === 1 ? ledger : ledger.with("counters", counterOf(era), undefined);
}

/** An earlier version that begins an era carries all counters over. */
function counterOf(era: string): string {
  return `rules ${era}`;
}
