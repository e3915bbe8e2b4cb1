/**
 * `lux9 rm` saves this text before it removes a policy. It is a valid replacement, so the policy's deny rules end at once.
 */
export const WITHDRAWN_POLICY =
  "# lux9 rm has withdrawn this policy, and removes this file next.\nrules: []\n";

/** Such a text is nobody's work, so it is neither kept after a refusal nor brought back after its removal. */
export function isWithdrawn(text: Uint8Array): boolean {
  return text.length === WITHDRAWN_POLICY.length && new TextDecoder().decode(text) === WITHDRAWN_POLICY;
}
