/** Members of a union whose server cannot be reached, such as the folder of a node that is off. */
import { Errno, errnoOf, type MaybePromise, NineError, reasonOf, type RequestContext } from "../9p/mod.ts";
import type { Mount } from "./mount.ts";
import type { Node } from "./node.ts";

/** Whether a union goes on without this member after its error. */
export function isSkipped(member: Mount | undefined, thrown: unknown): boolean {
  return member?.skipsAway === true && errnoOf(thrown) === Errno.ENOTCONN;
}

/** The error of a member that was not skipped. If that member of a union is away, it is named together with the option. */
export function memberError(member: Mount | undefined, thrown: unknown): unknown {
  if (errnoOf(thrown) !== Errno.ENOTCONN || !member || member.skipsAway) return thrown;
  const { members, path } = member.point;
  if (members.length < 2 || !members.includes(member)) return thrown;
  return new NineError(
    "ENOTCONN",
    `A member of the union ${path} is away (${member.label}): ${reasonOf(thrown)}. ` +
      "To use the other members meanwhile, add it with --skip-away, or with skipAway: true in lux9.yaml",
  );
}

/**
 * Refuses to make or remove a name in a union while one of `others` is away. That member may have a file of the same name, which
 * would hide the new one, or take the removed one's place. And `mv` must not remove a file that it cannot then replace.
 */
export function checkNoneAway(
  others: readonly Node[],
  name: string,
  call: RequestContext,
): MaybePromise<void> {
  if (others.length === 0) return;
  return Promise.all(others.map(async ({ mount, inner }) => {
    try {
      await mount?.server.walk(inner!, name, call);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOTCONN) return;
      throw new NineError(
        "EROFS",
        `The names in the union ${mount!.point.path} cannot change while ${
          mount!.label
        } is away, which may have the same name: ` +
          "use a subfolder, or the member's own path",
      );
    }
  })).then(() => {});
}
