/** The problems among the lines of `lux9 status`, one for each cause. Notifications and metrics have no checks of their own. */
import { withTarget } from "../../lib/text/lux9_command.ts";
import type { Facts } from "./facts.ts";
import { shownFindings } from "./findings.ts";
import { isProblem, type Line, vaultLineName } from "./line.ts";

export interface Problem {
  /** It stays the same while the problem lasts, although the text may change. */
  readonly id: string;
  /** For a standing problem: the id that its folder or vault has when it fails. */
  readonly subject?: string;
  readonly text: string;
  readonly command?: string;
  /** It does not fail `status --check`. */
  readonly isWarning: boolean;
}

export interface Problems {
  readonly present: readonly Problem[];
  /** Whether a problem that is not present is known to have ended. A vault that tries again has not recovered yet. */
  hasEnded(id: string): boolean;
}

export function problemsOf(lines: readonly Line[], facts: Facts): Problems {
  const shown = lines.filter((line) => isProblem(line) && !line.isConsequence);
  const present = Array.from(Map.groupBy(shown, problemIdOf), ([id, same]): Problem => {
    const [{ kind, name, command }] = same;
    const text = same.map((line) => line.text).join("; ");
    return {
      id,
      ...same[0].problem && { subject: idOf(same[0]) },
      text: kind === "advice" ? text : `${kind} ${name}: ${text}`,
      command: command && withTarget(command, { home: facts.home }),
      isWarning: same.every(({ isWarning }) => isWarning),
    };
  });
  // A folder with a growing log is never at rest, and its failures must end all the same.
  const unsettled = lines.filter(({ level, isWarning, isKeepingUp }) =>
    level !== "ok" && !isKeepingUp || isWarning
  );
  const open = new Set([
    ...unsettled.map(problemIdOf),
    // A node that has gone away has repaired nothing.
    ...lines.filter(({ isAway }) => isAway).map(idOf),
    ...shownFindings(facts).flatMap(({ id, explains = [] }) => [id, ...explains]),
  ]);
  // A folder that is paused or starting does not know its standing problems.
  const isUnseen = (id: string) =>
    unsettled.some((line) => !line.problem && id.startsWith(`${idOf(line)}\0`));
  const isComplete = facts.failures.length === 0 && !facts.checked?.unchecked.length;
  return { present, hasEnded: (id) => isComplete && !open.has(id) && !isUnseen(id) };
}

/** Each standing problem is announced by itself, so that one that lasts does not silence the next. */
function problemIdOf(line: Line): string {
  return line.problem ? `${idOf(line)}\0${line.problem}` : idOf(line);
}

/** Leaves out the findings whose cause has a line that needs attention. Lines about backups and nodes stay, with a mark. */
export function withoutConsequences(lines: readonly Line[], facts: Facts): Line[] {
  const { health, vaults = [] } = facts;
  const alarms = new Set(lines.filter(({ level, isSent }) => level === "attention" && !isSent).map(idOf));
  const failing = vaults.filter((row) => alarms.has(`vault:${vaultLineName(row)}`));
  const withFailingOuter = health?.volumes.filter(({ outerBackups }) =>
    outerBackups?.elsewhere.count === 0 &&
    outerBackups.folders.some(({ outer }) => failing.some(({ volume }) => volume === outer.volume))
  );
  const consequences = new Set([
    ...withFailingOuter?.map(({ name }) => `only-copy:${name}`) ?? [],
    ...failing.flatMap(({ volume, vault }) => [`only-copy:${volume}`, `node-unseen:${vault}`]),
    ...shownFindings(facts).flatMap(({ id, explains = [] }) => alarms.has(id) ? explains : []),
  ]);
  if (alarms.has("disk-filling") && health?.disk.freeBytes === 0) {
    // A full disk fails the exchange with every member.
    for (const line of lines) if (line.kind === "node" && line.isPending) consequences.add(idOf(line));
  }
  return lines.flatMap((line) => {
    if (!consequences.has(idOf(line))) return [line];
    return line.kind === "advice" ? [] : [{ ...line, isConsequence: true }];
  });
}

/** Users' alert rules match these ids. A stage keeps its own in every state, so that a retry is not taken for a recovery. */
function idOf({ finding, kind, name }: Line): string {
  const isStage = kind === "folder" || kind === "vault" || kind === "conflicts";
  return !isStage && finding || `${kind}:${name}`;
}
