import type { About } from "../../cache/mod.ts";

/** Outputs up to this size are returned as bytes. Longer ones go to a file, which can be read as it grows. */
export const INLINE_BYTES_MAX = 256 * 1024;

interface Noted {
  readonly name: string;
  readonly about?: About;
  readonly firstNotes?: string;
}

/**
 * Lines `MODULE: NOTE` for a pipeline. A stage whose long output was not read to the end may have been cancelled at any point,
 * so only its first notes count, even if it has ended or was cached. `isLastCut` says this of the last stage.
 */
export function notesOfStages(stages: readonly Noted[], isLastCut = false): string[] {
  const lines: string[] = [];
  let isCut = isLastCut;
  for (const stage of stages.toReversed()) {
    const { name, about } = stage;
    isCut &&= !about || about.size > INLINE_BYTES_MAX;
    const own = (isCut ? (about ?? stage).firstNotes : about?.notes)?.split("\n") ?? [];
    if (about?.node || about?.hasAllNotes) return [...own, ...lines];
    lines.unshift(...own.map((line) => `${name}: ${line}`));
    isCut ||= about?.hasStoppedEarly === true;
  }
  return lines;
}
