/** Members of a union whose server cannot be reached, such as the folder of a node that is off. */
import { Errno, errnoOf, NineError, reasonOf } from "../9p/mod.ts";
import type { Mount } from "./mount.ts";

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
