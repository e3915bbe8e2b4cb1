import { NineError } from "../../os/mod.ts";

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
