import type { Export } from "./exported.ts";

export const ACTIONS = [
  "walk",
  "read",
  "write",
  "create",
  "remove",
  "setattr",
  "bind",
  "compute",
  "sync",
  "attach",
  "borrow",
] as const;

/** An operation on a file. */
export type Action = typeof ACTIONS[number];

export interface Subject {
  /** The principal: `alice`, `uid:1000`, `node:alpha`, `none`. */
  readonly name: string;
  /** `owner`: acts for the node's own process; `claimed`: a name that a trusted listener believes; `none`: nobody. */
  readonly standing: "owner" | "claimed" | "none";
  readonly groups?: ReadonlySet<string>;
  /** For another node: the exports that it may use. */
  readonly exports?: readonly Export[];
}

export interface Decision {
  /** `permissions`: whatever the Unix permission bits of the file say. */
  readonly effect: "allow" | "deny" | "permissions";
  /** The rule that decided, for people. */
  readonly rule: string;
  /** The rule comes from a policy file. */
  readonly isWritten?: true;
  /** Another node may read `rule`, since it tells only of that node's own rights. */
  readonly isForPeer?: true;
}

/** One rule of a policy file. */
export interface Rule {
  readonly effect: "allow" | "deny" | "audit";
  readonly actions: readonly Action[];
  /** `alice`, `group:staff`, `node:beta`, `node:*`, `role:reader` or `everyone`. */
  readonly who: readonly string[];
  readonly except: readonly string[];
  /** Globs. Each covers what it matches and everything below. */
  readonly paths: readonly string[];
  /** Globs for the same files where their folder is synced or served too. A node adds them to the denials in force. */
  readonly copyPaths?: readonly string[];
  readonly reason?: string;
  /** `FILE:LINE:COLUMN` */
  readonly place: string;
  /** The rule is in `/agreed/policies`, and so concerns other nodes only. */
  readonly isAgreed: boolean;
  /** The names that its file marks as coming later, so that they need not be known yet. */
  readonly later?: readonly string[];
}

/** The roles of the mesh's members, by the node's name. */
export type Roles = ReadonlyMap<string, string>;

export const EVERYONE = "everyone";

/** The entry in `Roles` of a guest that was invited with this role. */
export function guestRole(role: string): string {
  return `guest ${role}`;
}

/** Whether a rule is about the subject. With `byName`, `everyone` does not count. */
export function concerns(rule: Rule, subject: Subject, roles: Roles, byName = false): boolean {
  if (subject.exports ? rule.effect === "allow" : rule.isAgreed) return false;
  const is = (who: string) => who === EVERYONE || isNamed(subject, who, roles);
  const selects = (who: string) => who === EVERYONE ? !byName : is(who) || isGuestWith(subject, who, roles);
  return rule.who.some(selects) && !rule.except.some(is);
}

/** A denial for a role covers the guests of that role too. An exception does not, since they lack its other rights. */
function isGuestWith({ name, exports }: Subject, who: string, roles: Roles): boolean {
  return exports !== undefined && who.startsWith("role:") &&
    roles.get(name.slice("node:".length)) === guestRole(who.slice("role:".length));
}

function isNamed({ name, groups, exports }: Subject, who: string, roles: Roles): boolean {
  if (exports) {
    return who === name || who === "node:*" ||
      name.startsWith("node:") && who === `role:${roles.get(name.slice("node:".length))}`;
  }
  return who.startsWith("group:") ? groups?.has(who.slice("group:".length)) === true : who === name;
}

/** Whether a rule is about the action. Denying `walk` denies all use of the tree there; allowing `read` allows `walk`. */
export function governs({ effect, actions }: Rule, action: Action): boolean {
  if (actions.includes(action)) return true;
  if (effect === "deny") return action !== "sync" && actions.includes("walk");
  return effect === "allow" && action === "walk" && actions.includes("read");
}

export function decisionOf({ effect, place, reason }: Rule): Decision {
  return {
    effect: effect === "allow" ? "allow" : "deny",
    rule: reason === undefined ? `the rule at ${place}` : `${reason} (${place})`,
    isWritten: true,
  };
}

export function isChange(action: Action): boolean {
  return action !== "walk" && action !== "read" && action !== "compute" && action !== "attach";
}
