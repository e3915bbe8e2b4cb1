import { recoverySigner } from "../../mesh/membership/mod.ts";
import { Exit } from "../base/exit.ts";
import { progress } from "../base/terminal/mod.ts";

/** Asks for the recovery key, and returns the words for `/mesh/ctl` that sign with it. Empty if it is not wanted. */
export async function recoveryWords(isWanted: boolean | undefined): Promise<string[]> {
  if (!isWanted) return [];
  progress.end();
  const typed = Deno.stdin.isTerminal()
    ? prompt("Recovery key:")
    : await new Response(Deno.stdin.readable).text();
  if (!typed?.trim()) throw new Exit("usage", "No recovery key was typed");
  // A mistyped key is reported here, and never sent.
  recoverySigner(typed);
  return [`recovery=${typed.replace(/\s+/g, "")}`];
}
