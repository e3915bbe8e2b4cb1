import { Exit } from "../exit.ts";
import { progress } from "./mod.ts";

/** Returns if the user agrees, by `--yes` or at the terminal. `otherwise` says what did not happen. */
export function confirmed(question: string, yes: boolean | undefined, otherwise: string): void {
  if (yes) return;
  if (!Deno.stdin.isTerminal()) {
    throw new Exit("usage", `${otherwise}: pass --yes, or run the command in a terminal`);
  }
  if (!saysYes(question)) throw new Exit("failed", otherwise);
}

/** Asks at the terminal. Deno's `confirm` would take "yes" for no. */
export function saysYes(question: string, { needsWholeWord = false } = {}): boolean {
  progress.end();
  const typed = prompt(needsWholeWord ? question : `${question} [y/N]`)?.trim().toLowerCase();
  return typed === "yes" || typed === "y" && !needsWholeWord;
}
