import { Exit } from "../exit.ts";
import { progress } from "../terminal/mod.ts";

/** Returns if the user agrees, by `--yes` or at the terminal. `otherwise` says what did not happen. */
export function confirmed(question: string, yes: boolean | undefined, otherwise: string): void {
  if (yes) return;
  if (!Deno.stdin.isTerminal()) {
    throw new Exit("usage", `${otherwise}: pass --yes, or run the command in a terminal`);
  }
  progress.end();
  if (!confirm(question)) throw new Exit("failed", otherwise);
}
