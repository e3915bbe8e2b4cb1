import { NineError } from "../../os/mod.ts";
import { countRules } from "./policy_file.ts";

/**
 * Whether a text has nothing but white space. YAML reads that as a policy without rules, but it is what a failed command leaves
 * behind, so it never replaces a policy.
 */
export function isBlank(text: Uint8Array): boolean {
  return new TextDecoder().decode(text).trim() === "";
}

/** The refusal of a blank text. `hasPolicy` says whether a policy of that name is in force. */
export function blankRefusal(file: string, hasPolicy: boolean): NineError {
  const outcome = hasPolicy
    ? "its last valid text stays in force. To end the policy, remove it with lux9 rm"
    : "it has no rules. Write a policy there, or remove the file";
  return new NineError("EINVAL", `The new ${file} is empty, so ${outcome}`);
}

/**
 * The refusal of a valid text without a list under `rules`, if it would replace a policy that has rules. A generator that fails after
 * its header leaves such a text. Someone may also have commented out every rule, so the writer has to be told.
 */
export function headerRefusal(file: string, text: Uint8Array, last?: Uint8Array): NineError | undefined {
  if (!last || isBlank(text) || countRules(text) !== "no list") return undefined;
  const before = countRules(last);
  if (typeof before !== "number" || before === 0) return undefined;
  return new NineError(
    "EINVAL",
    `The new ${file} has no list of rules, so it did not replace the policy. To end its rules, write rules: [] or remove it with lux9 rm`,
  );
}
