import type { StandingProblem } from "../../../lib/stages/mod.ts";
import type { Line } from "../line.ts";

/**
 * The lines of one folder or vault: one for its state, and one for each problem. The first is the worst and has the subject's
 * fields, since scripts may read only that one. Beside a problem, a state that is fine is left out,
 * unless its line `namesMore`.
 */
export function subjectLines(
  state: Line,
  problems: readonly StandingProblem[],
  { namesMore = false } = {},
): Line[] {
  if (problems.length === 0) return [state];
  const { kind, name, folder, isBehind, scannedAt, ...own } = state;
  const failing = problems.map((problem) => problemLine(state, problem));
  const stateLine = { kind, name, ...own };
  let lines = failing;
  if (state.level === "attention") lines = [stateLine, ...failing];
  else if (state.level !== "ok" || namesMore) lines = [...failing, stateLine];
  return [{ ...lines[0], folder, isBehind, scannedAt }, ...lines.slice(1)];
}

/** It has `isSent`, because whether changes have arrived is for the state's line to say. */
export function problemLine(
  { kind, name, succeeded }: Line,
  { kind: problem, text, command }: StandingProblem,
): Line {
  return { kind, name, level: "attention", problem, text, command, succeeded, isSent: true };
}
