import {
  ACTIONS,
  type Decision,
  EVERYONE,
  may,
  type Policy,
  type Position,
  type Rule,
  sampleOf,
  type Subject,
} from "../mod.ts";
import type { Surroundings } from "./surroundings.ts";

type Outcome = Decision["effect"] | "audited" | "unaudited";

/** Actions whose outcome changes for one subject at one glob. */
export interface Difference {
  readonly who: string;
  readonly path: string;
  readonly actions: string[];
  readonly before: Outcome;
  readonly after: Outcome;
}

/**
 * Compares two policies. Each glob of either is tried for every subject that its rules name, and for `known`.
 * Yields after each try, so that the caller can pause.
 */
export function* differences(
  before: Policy,
  after: Policy,
  known: readonly string[],
  { subject, aliases }: Surroundings,
): Generator<Difference[]> {
  const changed = new Set([...missingIn(before, after), ...missingIn(after, before)]);
  for (const path of new Set([...before.rules, ...after.rules].flatMap(({ paths }) => paths))) {
    yield [];
    const [from, to] = [before, after].map((policy) => policy.at(aliases(sampleOf(path))));
    const rules = [...from.rules, ...to.rules];
    if (!rules.some((rule) => changed.has(rule))) continue;
    const named = rules.flatMap(({ who, except }) => [...who, ...except]);
    const unnamed = named.includes(EVERYONE) ? ["none", "node:*"] : [];
    for (const who of new Set([...named, ...unnamed, ...known])) {
      yield compare(subject(who), `/${sampleOf(path).join("/")}`, from, to).map((one) => ({
        who,
        path,
        ...one,
      }));
    }
  }
}

function missingIn(policy: Policy, { rules }: Policy): Rule[] {
  const meaning = (rule: Rule) => JSON.stringify({ ...rule, place: "", reason: "" });
  const there = new Set(policy.rules.map(meaning));
  return rules.filter((rule) => !there.has(meaning(rule)));
}

function compare(
  subject: Subject,
  path: string,
  from: Position,
  to: Position,
): Omit<Difference, "who" | "path">[] {
  const found: Omit<Difference, "who" | "path">[] = [];
  const add = (action: string, outcome: (position: Position) => Outcome) => {
    const before = outcome(from);
    const after = outcome(to);
    const same = found.find((one) => one.before === before && one.after === after);
    if (same) same.actions.push(action);
    else if (before !== after) found.push({ actions: [action], before, after });
  };
  for (const action of ACTIONS) add(action, (position) => may(subject, action, () => path, position).effect);
  add("read", (position) => position.verdicts(subject).auditsReads ? "audited" : "unaudited");
  return found;
}
