import { Policy } from "../mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { failedExpectations } from "./expectations.ts";
import { parsePolicy, type PolicyFile } from "./policy_file.ts";
import { standIn } from "./surroundings.ts";

/** The error in a text for `/agreed/policies`, with line and column; undefined if it is valid. */
export function agreedPolicyProblem(
  file: string,
  text: string | Uint8Array,
  knowsBorrow = true,
): string | undefined {
  try {
    return agreedFailures(parsePolicy(file, text, true, knowsBorrow)).join("\n") || undefined;
  } catch (thrown) {
    return reasonOf(thrown);
  }
}

/** All nodes must judge an agreed file alike, so its expectations see its own rules and nothing of the node. */
export function agreedFailures({ rules, expectations }: PolicyFile): string[] {
  return [
    ...failedExpectations(new Policy(rules), expectations, { subject: standIn, aliases: (names) => [names] })
      .values(),
  ];
}
