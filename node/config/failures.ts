import { errnoOf, NineError, reasonOf } from "../../os/mod.ts";

/** Runs every step, and returns the reasons of those that failed. */
export async function failuresOf(steps: readonly (() => unknown)[]): Promise<string[]> {
  const reasons: string[] = [];
  for (const step of steps) {
    try {
      await step();
    } catch (thrown) {
      reasons.push(reasonOf(thrown));
    }
  }
  return reasons;
}

/** Runs the steps that undo a failed change, and returns the error that says what is left of it. */
export async function undone(thrown: unknown, steps: readonly (() => unknown)[]): Promise<NineError> {
  const troubles = await failuresOf(steps);
  const left = troubles.length === 0
    ? "Nothing was changed"
    : `Undoing it failed too: ${troubles.join("; ")}`;
  return new NineError(errnoOf(thrown), `${reasonOf(thrown)}. ${left}`);
}
