/** The one list of a node's findings. `lux9 advise`, the marks of `lux9 status`, metrics and notifications all show it. */
import type { Advice, Finding } from "../../faces/client/advice/mod.ts";
import { argvOf, splitComment } from "../../lib/text/lux9_command.ts";
import { capitalized } from "../advice/mod.ts";
import type { Facts } from "./facts.ts";
import { isProblem, type Line } from "./line.ts";

/** The names of the checks whose findings come from lines. Users mute by them, so they are permanent. */
export const LINE_CHECKS = [
  "not-synced",
  "same-disk",
  "folder",
  "vault",
  "volume",
  "node",
  "backup",
  "conflicts",
  "check",
];

/** Ties each problem among the lines to a finding, and adds the findings that no check has made. */
export function withFindings(all: readonly Line[], facts: Facts): { lines: Line[]; advice: Advice } {
  const { findings: checked = [], unchecked = [] } = facts.checked ?? {};
  const lines = all.map((line) => ({ ...line, finding: isProblem(line) ? idOf(line) : undefined }));
  const others = lines.filter((line) =>
    isProblem(line) && !line.isConsequence && !checked.some(({ id }) => id === line.finding)
  );
  const findings = [...checked, ...Map.groupBy(others, ({ finding }) => finding).values().map(findingOf)]
    .sort((a, b) => Number(b.severity === "urgent") - Number(a.severity === "urgent"));
  return {
    // A muted warning loses its mark. A stage that fails keeps its mark, or the verdict would be false.
    lines: lines.flatMap((line) => {
      if (!line.isWarning || !isMuted(line.finding!, facts)) return [line];
      return line.kind === "check" ? [] : [{ ...line, isWarning: undefined }];
    }),
    advice: {
      findings: findings.filter(({ id }) => !isMuted(id, facts)),
      muted: findings.filter(({ id }) => isMuted(id, facts)),
      unchecked,
    },
  };
}

export function isMuted(id: string, { muted }: Facts): boolean {
  return muted !== undefined && (muted.has(id) || muted.has(id.split(":")[0]));
}

/** The findings of the checks that are not muted. */
export function shownFindings(facts: Facts): Finding[] {
  return facts.checked?.findings.filter(({ id }) => !isMuted(id, facts)) ?? [];
}

/** An id takes one line of `advice.muted`. */
function idOf({ kind, name, problem, finding }: Line): string {
  return (problem ? `${kind}:${name}:${problem}` : finding ?? `${kind}:${name}`).replaceAll("\n", " ");
}

function findingOf(same: readonly Line[]): Finding {
  const [{ kind, name, finding, command: next = "lux9 status --short" }] = same;
  const id = finding!;
  const isHarmless = same.every(({ isWarning }) => isWarning);
  const [first, ...evidence] = same.flatMap(({ text }) => text.split(/(?<=\S)\. (?=[A-Z])/));
  const { command, comment } = splitComment(next);
  return {
    id,
    check: id.split(":")[0],
    severity: isHarmless || kind === "conflicts" || kind === "check" ? "warning" : "urgent",
    summary: `${kind === "check" ? name : `${capitalized(kind)} ${name}`}: ${first}`,
    evidence,
    rule: `lux9 status marks this line with ${isHarmless ? "*" : "!"}.`,
    sources: ["/overview.json"],
    ...isHarmless && { isHarmless },
    remedy: {
      argv: argvOf(command),
      command,
      effect: `The next step${comment ? ` (${comment})` : ""}.`,
    },
  };
}
