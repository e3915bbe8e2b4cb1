import { Exit } from "../exit.ts";
import { print, printJson, visible } from "../output.ts";

/** The arguments of `option` for a command that removes or replaces. A dry run needs no `--yes`. */
export const DRY_RUN = ["--dry-run", "show what would be removed or replaced, and change nothing"] as const;

/** Prints the outcome of a dry run. Each effect continues "Would". */
export function would(effects: readonly string[], json?: boolean): void {
  if (json) return printJson({ dryRun: true, would: effects });
  if (effects.length === 0) print("Would change nothing");
  for (const effect of effects) print(visible(`Would ${effect}`));
}

/** For a command that removes only with a certain flag: its other uses must not run in spite of `--dry-run`. */
export function dryRunNeeds(
  flag: string,
  isGiven: boolean | undefined,
  { dryRun }: { dryRun?: boolean },
): void {
  if (dryRun && !isGiven) throw new Exit("usage", `--dry-run is for ${flag}`);
}

/** Fails a dry run where the node would refuse the command. */
export function refuse(reason: string): never {
  throw new Exit("failed", visible(reason));
}
