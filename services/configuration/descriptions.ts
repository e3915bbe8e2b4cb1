import { escapeText } from "../../lib/text/escape.ts";
import type { Change, Generation, Generations } from "../../node/config/mod.ts";

export type ListedGeneration = Generation & { readonly isCurrent: boolean; readonly isOnTrial: boolean };

/** One line for each change, and one below it if it needs a restart or cannot be undone. */
export function changeLines(changes: readonly Change[]): string[] {
  return changes.flatMap(({ key, text, needsRestart, irreversible }) => [
    `${key}: ${text}${needsRestart ? " (needs a restart)" : ""}`,
    ...irreversible === undefined ? [] : [`  cannot be undone: ${irreversible}`],
  ]).map(escapeText);
}

/** Oldest first. */
export function listGenerations({ index: { generations, current, trial } }: Generations): ListedGeneration[] {
  return generations.map((one) => {
    const isCurrent = one.number === current;
    return { ...one, isCurrent, isOnTrial: isCurrent && trial !== undefined };
  });
}

export function generationLines(generations: readonly ListedGeneration[]): string[] {
  const width = String(generations.at(-1)?.number).length;
  return generations.map(({ number, time, reason, isCurrent, isOnTrial }) =>
    escapeText(
      `${String(number).padStart(width)}  ${time.replace(/\.\d+Z$/, "Z")}  ${reason}` +
        (isOnTrial ? "  (on trial)" : isCurrent ? "  (current)" : ""),
    )
  );
}
