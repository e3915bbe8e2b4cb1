import { saysYes } from "../base/terminal/confirmed.ts";
import type { Answer, Plan } from "../../faces/ask/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { joinPath, PROGRAM_ROOT } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { print, printLines } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";

export function printAnswer({ question, plans, page, section }: Answer, only?: number): void {
  if (question !== undefined) print(question);
  printLines(plans.flatMap((plan, i) => only === undefined || only === i + 1 ? linesOf(plan, i + 1) : []));
  if (page !== undefined && only === undefined) {
    print(escapeText(`In the manual: ${joinPath(PROGRAM_ROOT, page)}`));
    if (section !== undefined) print(escapeText(`Section: ${section}`));
  }
}

function linesOf({ summary, command, undo, notes, missing }: Plan, number: number): string[] {
  const open = missing.length === 0 ? [] : [`The request does not say: ${missing.join(", ")}.`];
  return [`${number}. ${summary}`, ...[command, undo, ...notes, ...open].map((line) => `   ${line}`)].map(
    escapeText,
  );
}

/** Asks at the terminal. An empty line picks none, so a stray Enter runs nothing. */
export function pickedOf(plans: readonly Plan[]): number | undefined {
  progress.end();
  for (;;) {
    const typed =
      prompt(`Which plan? [${plans.map((_, i) => i + 1).join(", ")}, or Enter for none]`)?.trim() ?? "";
    if (/^(|n|no|none|q)$/i.test(typed)) return undefined;
    if (/^\d$/.test(typed) && plans[Number(typed) - 1]) return Number(typed);
  }
}

/** Returns if the user agrees at the terminal. What cannot be undone takes the whole word. */
export function confirmPlan({ undoable }: Plan): void {
  if (!Deno.stdin.isTerminal()) {
    throw new Exit("usage", "Nothing was run: this plan changes something, so add --yes");
  }
  const question = undoable ? "Run it?" : "lux9 undo cannot take this back. Type yes to run it:";
  if (!saysYes(question, { needsWholeWord: !undoable })) throw new Exit("failed", "Nothing was run");
}
