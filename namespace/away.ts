/** Members of a union whose server cannot be reached, such as the folder of a node that is off. */
import { Errno, errnoOf, type MaybePromise, NineError, reasonOf } from "../9p/mod.ts";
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
 * Refuses a new name in a union while one of `others` is skipped. That member may have a file of the same name, and one of the
 * two would be hidden when it is back. `lookUp` looks for the name in a member.
 */
export function checkNoneSkipped(
  others: readonly Node[],
  lookUp: (member: Node) => MaybePromise<unknown>,
): MaybePromise<void> {
  const skippable = others.filter(({ mount }) => mount?.skipsAway);
  if (skippable.length === 0) return;
  return Promise.all(skippable.map(async (member) => {
    try {
      await lookUp(member);
    } catch (thrown) {
      if (!isSkipped(member.mount, thrown)) return;
      const { label, point } = member.mount!;
      throw new NineError(
        "EROFS",
        `The union ${point.path} takes no new names while ${label} is away, which may have the same name: ` +
          "use a subfolder, or the member's own path",
      );
    }
  })).then(() => {});
}
