/** Judges each member by its report or its absence. Pure. */
import type { Problem, Problems } from "../problems.ts";
import type { Report } from "./report.ts";

/** A voter or a deployed host may be away this long, as for a restart. */
export const AWAY_MS_MAX = 30_000;
const AWAY = "away";

/** An entry of `/fleet.json`. */
export interface NodeVerdict extends Pick<Report, "leftOut" | "unsettled"> {
  readonly name: string;
  /** Only `attention` fails `lux9 mesh status --check`. `unknown`: it is connected, and has given no report. */
  readonly level: Report["level"] | "unknown" | "away";
  readonly version?: string;
  /** The age of its report. */
  readonly ageMs?: number;
  /** Another node wrote these texts. */
  readonly problems: NonNullable<Report["problems"]>;
  /** It was asked, and has no recent report yet. Or it should be on, and still has time to come back. */
  readonly isAwaited?: boolean;
}

export interface NodeFacts extends Pick<NodeVerdict, "name" | "version" | "ageMs" | "isAwaited"> {
  readonly report?: Report;
  /** Set while it is away: how long this node has looked for it. */
  readonly awayMs?: number;
  /** Why it should always be on. */
  readonly duty?: "voter" | "deployed host";
}

export function verdictOf({ report, awayMs, duty, ...node }: NodeFacts): NodeVerdict {
  const { name } = node;
  if (awayMs === undefined) {
    const { level = "unknown", problems = [], leftOut, unsettled } = report ?? {};
    return { ...node, level, problems, leftOut, unsettled };
  }
  if (duty === undefined) return { name, level: "away", problems: [] };
  // It may have been gone for days if this node has just started, so a check waits for it.
  if (awayMs < AWAY_MS_MAX) return { name, level: "away", problems: [], isAwaited: true };
  return {
    name,
    level: "attention",
    problems: [{ id: AWAY, text: `This ${duty} is away`, isWarning: false }],
  };
}

/** Adds the problems of other nodes to this node's own, for notifications. Their warnings are for their owners. */
export function withFleetProblems(own: Problems, nodes: readonly NodeVerdict[]): Problems {
  const others = nodes.flatMap((node) =>
    failuresOf(node).map(({ id, text }): Problem => ({
      id: `member:${node.name}:${id}`,
      text: `${node.name}: ${text}`,
      command: id === AWAY ? "lux9 mesh peers" : `lux9 status --short # on ${node.name}`,
      isWarning: false,
    }))
  );
  function hasEnded(problem: string): boolean {
    const [, name, id] = /^member:([^:]+):(.*)$/s.exec(problem) ?? [];
    if (name === undefined) return own.hasEnded(problem);
    const node = nodes.find((one) => one.name === name);
    if (node === undefined) return true;
    if (id === AWAY) return node.level !== "away";
    return node.ageMs !== undefined && !node.leftOut && !node.unsettled?.includes(id);
  }
  return { present: [...own.present, ...others], hasEnded };
}

/** The problems by which a node fails the check, one for each id. */
export function failuresOf({ level, problems }: NodeVerdict): NodeVerdict["problems"] {
  if (level !== "attention") return [];
  const failures = new Map(problems.filter(({ isWarning }) => !isWarning).map((one) => [one.id, one]));
  // A node that has not yet heard that this one is an admin sends only its level.
  return failures.size > 0
    ? [...failures.values()]
    : [{ id: "status", text: "needs attention", isWarning: false }];
}
