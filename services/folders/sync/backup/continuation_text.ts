/** The question and the notices of a folder that continues a backup. */
import { shellWord } from "../../../../lib/text/shell_word.ts";
import type { Comparison } from "./compare_with_backup.ts";
import type { Doubt } from "./continuation_rules.ts";

const SHOWN_MAX = 5;

export function questionText(folder: string, doubt: Doubt, { lacking, differing }: Comparison): string {
  const word = shellWord(folder);
  const start = doubt === "older copy" ? "The folder looks like an older copy. It" : "The folder";
  const findings = [...clause("lacks", lacking), ...clause("has other contents for", differing)];
  return `${start} ${findings.join(", and ")}. Nothing is recorded until you decide: ` +
    `lux9 folder confirm ${word} records the folder as it is, and lux9 folder revert ${word} restores the ` +
    "backup's files into it, and keeps the folder's differing files as conflict files";
}

export function recordedText(folder: string, { lacking, differing }: Comparison, nowMs: number): string {
  const start = "The backup continues from the folder as it was found";
  const effects = [...clause("deletes", lacking), ...clause("replaces", differing)];
  if (effects.length === 0) return start;
  // History has whole seconds, and this one will have the folder's changes.
  const before = new Date(nowMs - 1000).toISOString().replace(/\.\d+Z$/, "Z");
  return `${start}. That ${effects.join(", and ")}. ` +
    `To bring back the backup's versions: lux9 restore ${
      shellWord(folder)
    } ${before}, or the same for one file`;
}

export function restoredText({ differing }: Comparison): string {
  const start = "The backup's files are restored into the folder";
  if (differing.length === 0) return start;
  return `${start}. It ${clause("had other contents for", differing)[0]}. ` +
    "The folder's versions are kept as conflict files: see lux9 conflicts";
}

/** Empty if there are no paths. */
function clause(verb: string, paths: readonly string[]): string[] {
  if (paths.length === 0) return [];
  const more = paths.length > SHOWN_MAX ? ` and ${paths.length - SHOWN_MAX} more` : "";
  return [`${verb} ${paths.length} of the backup's files (${paths.slice(0, SHOWN_MAX).join(", ")}${more})`];
}
