import { mayExported, WATCH } from "./exported.ts";
import type { Position } from "./position.ts";
import { type Action, type Decision, isChange, type Subject } from "./rule.ts";

const OWNER: Decision = { effect: "allow", rule: "the owner may do everything" };
const CLAIMED: Decision = {
  effect: "permissions",
  rule: "permission bits and groups apply to a claimed user",
};
const NONE_READS: Decision = {
  effect: "permissions",
  rule: "none may read what permission bits allow to others",
};
const NONE_ONLY_READS: Decision = { effect: "deny", rule: "none may only read" };
const BIND: Decision = { effect: "deny", rule: "only the owner may change the namespace" };
const BORROWS_OWN: Decision = { effect: "permissions", rule: "users may borrow the files that they own" };
const BORROWS_HERE: Decision = { effect: "deny", rule: "a borrow holds on one node, and is taken there" };
const SHARED: Decision = { effect: "allow", rule: "a member may copy the volumes that are shared with it" };
const SYNC: Decision = { effect: "deny", rule: "only the owner and members of the mesh may sync" };

/**
 * The one decision about who may do what: a pure function. `position` is where the file stands in the compiled policy;
 * without one, only the defaults and the exports decide.
 *
 * 1. The owner always passes.
 * 2. A rule that denies wins over all others.
 * 3. Another node may do what is exported to it, and never borrows. No rule adds to that.
 * 4. For a local user, a rule that allows passes over the permission bits.
 * 5. Otherwise the permission bits decide, and `none` changes nothing.
 */
export function may(subject: Subject, action: Action, path: () => string, position?: Position): Decision {
  if (subject.standing === "owner") return OWNER;
  const written = position?.verdicts(subject).decisions.get(action);
  if (written) return written;
  const { exports } = subject;
  if (action === "sync") return exports ? SHARED : SYNC;
  if (action === "borrow" && subject.standing === "claimed") return exports ? BORROWS_HERE : BORROWS_OWN;
  if (exports) return mayExported(exports, action === "attach" ? "walk" : action, path(), subject.name);
  if (subject.standing === "claimed") return action === "bind" ? BIND : CLAIMED;
  if (action === "write" && path() === WATCH) return NONE_READS;
  return isChange(action) ? NONE_ONLY_READS : NONE_READS;
}
