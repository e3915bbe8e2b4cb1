/** Members of a union whose server cannot be reached, such as the folder of a node that is off. */
import { Errno, errnoOf, NineError, reasonOf } from "../9p/mod.ts";
import { shellWord } from "../lib/text/shell_word.ts";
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
      `To use the other members meanwhile, ${adviceFor(member)}`,
  );
}

/** Only a bind or an import can be repeated by a command. The label of an import is its address. */
function adviceFor({ bound, label, point }: Mount): string {
  const inFile = "give it skipAway: true in lux9.yaml, and run lux9 apply";
  if (!bound && !/^\w+!/.test(label)) return inFile;
  const command = `lux9 ${bound ? "bind" : "import"} -a --skip-away ${shellWord(label)} ${
    shellWord(point.path)
  }`;
  return `add it with --skip-away: ${command}`;
}
