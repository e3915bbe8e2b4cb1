import { Errno, errnoOf, type MaybePromise, then } from "../9p/mod.ts";
import { inMember, isSkipped, memberError } from "./away.ts";
import type { Node } from "./node.ts";
import { attempt } from "../lib/async/maybe_promise.ts";

/** Checks access to one member of a directory: returns, or throws EACCES. */
export type Ask = (member: Node) => MaybePromise<void>;

/** The members that `ask` lets pass, in order, without those that are skipped. If none is left: the refusal of the first. */
export function passing(members: readonly Node[], ask: Ask): MaybePromise<readonly Node[]> {
  if (members.length === 1) return then(ask(members[0]), () => members);
  return passingFrom(members, 0, [], undefined, ask);
}

function passingFrom(
  members: readonly Node[],
  from: number,
  passed: readonly Node[],
  refusal: unknown,
  ask: Ask,
): MaybePromise<readonly Node[]> {
  if (from === members.length) {
    if (passed.length === 0) throw refusal;
    return passed;
  }
  return attempt(
    () => inMember(members[from], (member = members[from]) => then(ask(member), () => member)),
    (member) => passingFrom(members, from + 1, [...passed, member], refusal, ask),
    (thrown) => {
      const { mount } = members[from];
      if (errnoOf(thrown) !== Errno.EACCES && !isSkipped(mount, thrown)) throw memberError(mount, thrown);
      return passingFrom(members, from + 1, passed, refusal ?? thrown, ask);
    },
  );
}
