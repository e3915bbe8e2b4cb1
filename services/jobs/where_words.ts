import { shellWord } from "../../lib/text/shell_word.ts";

export interface NodeChoice {
  readonly home?: string;
  readonly addr?: string;
  readonly aname?: string;
}

/** The options that send a printed command to the same node, each after a blank. Without them it would change another node. */
export function whereWords(
  where: NodeChoice,
): string {
  return (["home", "addr", "aname"] as const)
    .map((name) => where[name] === undefined ? "" : ` --${name} ${shellWord(where[name])}`).join("");
}
