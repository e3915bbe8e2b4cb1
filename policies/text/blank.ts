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

/** What is left of a line that says nothing, once its comment is gone. */
const SILENT_LINES = new Set(["", "---", "...", "rules:", "expect:"]);

function saysNothing(text: Uint8Array): boolean {
  const lines = new TextDecoder().decode(text).split("\n");
  return lines.every((line) => SILENT_LINES.has(line.split("#", 1)[0].trim()));
}

/**
 * The refusal of a text that has only comments or keys without values, if it would replace a policy that says more. A generator
 * that fails after its header leaves such a text. Someone may also have commented out every rule, so the writer has to be told.
 */
export function headerRefusal(file: string, text: Uint8Array, last?: Uint8Array): NineError | undefined {
  if (!last || isBlank(text) || !saysNothing(text) || saysNothing(last)) return undefined;
  return new NineError(
    "EINVAL",
    `The new ${file} has only comments or keys without values, so its last valid text stays in force. ` +
      "To end its rules, write rules: [] or remove it with lux9 rm",
  );
}
