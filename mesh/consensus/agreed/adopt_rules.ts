import { NineError } from "../../../9p/mod.ts";
import { BORROW_RULE_SET, isPolicy, RULE_SET } from "../ledger/mod.ts";
import type { Agreement } from "./agreement.ts";

/**
 * Puts a later rule set in force. That happens only when one of its rules is needed, as a voter cannot go back to an earlier
 * version afterwards. Returns why it cannot be done, as the end of a sentence.
 */
export async function adoptRules(
  agreement: Agreement,
  needed: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { replica } = agreement;
  const { adoption, lacking } = replica.latestRules(needed);
  if (lacking.length > 0) {
    const names = lacking.map((member) => replica.provisional.nameOf(member)).join(", ");
    return `needs this version of lux9 on every member: upgrade and start ${names}, or take them out of the mesh`;
  }
  if (adoption) await agreement.decide(adoption, signal);
}

/** Adopts the rules that a file needs at that path, if it is a policy. `data` is base64. Throws EINVAL for a bad policy. */
export function adoptRulesFor(
  agreement: Agreement,
  path: string,
  data: string,
  signal: AbortSignal,
): Promise<void> | undefined {
  const { policyFault } = agreement.host.rules;
  if (!isPolicy(path) || policyFault(path, data, 1) === undefined) return;
  const fault = policyFault(path, data, RULE_SET);
  if (fault !== undefined) throw new NineError("EINVAL", fault);
  return adoptRules(agreement, BORROW_RULE_SET, signal).then((obstacle) => {
    if (obstacle) throw new NineError("EOPNOTSUPP", `The action borrow ${obstacle}`);
  });
}
