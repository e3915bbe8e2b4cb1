import { print, printJson, printLines, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import type { Answer } from "../../services/configuration/requests.ts";
import { changeLines } from "../../services/configuration/descriptions.ts";

/** Prints the changes of an answer and then `summary`, or all of it as JSON. */
export function printAnswer(answer: Answer, json: boolean | undefined, summary: readonly string[]): void {
  if (json) return printJson(answer);
  printLines(changeLines(answer.changes));
  for (const line of summary) print(line);
  for (const warning of answer.warnings) warn(warning);
}

/** The state after a command that changes the configuration. */
export function summaryOf({ generation, changes, snapshot, trial, isEdited, isRunning }: Answer): string[] {
  const waiting = changes.filter(({ needsRestart }) => needsRestart).length;
  const seconds = trial && Math.max(0, Math.round((Date.parse(trial.until) - Date.now()) / 1000));
  const state = !isRunning
    ? `saved (generation ${generation}). No node runs: it takes effect at the next lux9 up`
    : trial
    ? `on trial (generation ${generation}): it goes back to ${trial.back} in ${seconds} s, unless lux9 apply --confirm follows`
    : `applied (generation ${generation})`;
  const restart = trial ? "lux9 apply --confirm, lux9 down, lux9 up" : "lux9 down, then lux9 up";
  return [
    ...snapshot === undefined ? [] : [`The volumes have the snapshot ${snapshot}`],
    `${changes.length === 0 ? "No changes. " : ""}Configuration ${state}`,
    ...waiting === 0 ? [] : [`A restart is needed for ${counted(waiting, "change")}: ${restart}`],
    ...isEdited ? ["lux9.yaml has other edits that are not applied: see lux9 plan"] : [],
  ];
}
