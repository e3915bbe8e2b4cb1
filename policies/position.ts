import type { TrieNode } from "./glob_trie.ts";
import {
  type Action,
  ACTIONS,
  concerns,
  type Decision,
  decisionOf,
  governs,
  isChange,
  type Roles,
  type Rule,
  type Subject,
} from "./rule.ts";

/** Parts of the tree, in order of how much they restrict an allow. A file with several paths is in the highest of their zones. */
export const Zone = { FILES: 0, ROOT: 1, PEERS: 2, CONTROL: 3, CTL: 4 } as const;

/** The zone below a name at the top of the tree. To override the permission bits of a control path is to be the owner. */
export function zoneOf(top: string, isControl: (top: string) => boolean): number {
  return top === "ctl" ? Zone.CTL : top === "n" ? Zone.PEERS : isControl(top) ? Zone.CONTROL : Zone.FILES;
}

/** The rules' verdicts on one subject and one file. */
export interface Verdicts {
  /** Only for the actions that a rule decides. */
  readonly decisions: ReadonlyMap<Action, Decision>;
  readonly auditsReads: boolean;
}

/** A state of a compiled policy. All files that the same globs match, wholly or so far, share one. */
export class Position {
  /** The rules that cover the file. */
  readonly rules: readonly Rule[];
  /** The steps that `Policy` has taken from here: by name, and for the names that no glob mentions. */
  readonly next = new Map<string, Position>();
  other: Position | undefined;
  readonly #verdicts = new WeakMap<Subject, Verdicts>();

  constructor(
    readonly policy: { readonly rules: readonly Rule[]; readonly roles: Roles },
    readonly branches: readonly TrieNode[],
    readonly zone: number,
  ) {
    this.rules = [...new Set(branches.flatMap(({ ending }) => ending))];
  }

  verdicts(subject: Subject): Verdicts {
    let verdicts = this.#verdicts.get(subject);
    if (!verdicts) this.#verdicts.set(subject, verdicts = this.#judge(subject));
    return verdicts;
  }

  /** The subject's rules that cover this file and not `other`. With `below`, also those that may cover something in it. */
  rulesBeyond(other: Position, subject: Subject, below: boolean): Rule[] {
    const own = this.branches.filter((branch) => !other.branches.includes(branch));
    return own.flatMap(({ ending, passing }) => below ? [...ending, ...passing] : ending)
      .filter((rule) => !other.rules.includes(rule) && concerns(rule, subject, this.policy.roles));
  }

  /** A rule that denies the subject this action on something that may be in this directory. */
  denialBelow(subject: Subject, action: Action): Rule | undefined {
    return this.branches.flatMap(({ passing }) => passing).find((rule) =>
      rule.effect === "deny" && governs(rule, action) && concerns(rule, subject, this.policy.roles)
    );
  }

  #judge(subject: Subject): Verdicts {
    const rules = this.rules.filter((rule) => concerns(rule, subject, this.policy.roles));
    const decisions = new Map<Action, Decision>();
    for (const action of ACTIONS) {
      const rule = rules.find((rule) => rule.effect === "deny" && governs(rule, action)) ??
        this.#allowing(rules, subject, action);
      if (rule) decisions.set(action, decisionOf(rule));
    }
    return { decisions, auditsReads: rules.some(({ effect }) => effect === "audit") };
  }

  #allowing(rules: readonly Rule[], subject: Subject, action: Action): Rule | undefined {
    const byName = this.zone === Zone.PEERS || subject.standing === "none" && isChange(action);
    const allows = (action: Action) => (rule: Rule) =>
      rule.effect === "allow" && governs(rule, action) && concerns(rule, subject, this.policy.roles, byName);
    // A bind is a line written to /ctl, which takes no other line from such a user.
    if (this.zone === Zone.CTL && action === "write") return this.policy.rules.find(allows("bind"));
    if (this.zone >= Zone.CONTROL || this.zone === Zone.ROOT && action === "bind") return undefined;
    return action === "sync" ? undefined : rules.find(allows(action));
  }
}
