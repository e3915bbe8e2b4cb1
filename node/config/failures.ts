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
  const errors = await failuresOf(steps);
  const left = errors.length === 0 ? "Nothing was changed" : `Undoing it failed too: ${errors.join("; ")}`;
  return new NineError(errnoOf(thrown), `${reasonOf(thrown)}. ${left}`);
}
