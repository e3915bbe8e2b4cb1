import type { MeshStatus } from "../mesh/mod.ts";
import { commandOf, type Line } from "./line.ts";

const WARNING = { kind: "check", level: "ok", isWarning: true } as const;

/** Steps that a change of the membership has left to the owner. */
export function membershipLines(
  { role, state, members, removed = [], reusedNames = [] }: MeshStatus,
): Line[] {
  if (role === "guest" || state === "removed") return [];
  return [
    ...removed.filter(({ isReversible }) => isReversible).map(({ name }) => ({
      ...WARNING,
      name: `revocation of ${name}`,
      text:
        "is not final yet: whoever has that node's key can undo it, until you confirm it with the recovery key",
      command: commandOf("mesh", "revoke", name, "--recovery"),
    })),
    ...members.filter(({ isOutdated }) => isOutdated).map(({ name }) => ({
      ...WARNING,
      name: `version of ${name}`,
      text: "is too old for the rules that this mesh uses, so that node is refused: upgrade lux9 there",
    })),
    ...reusedNames.map(({ name, holder }) => ({
      ...WARNING,
      name: `rights of ${name}`,
      text: holder === undefined
        ? "were given to an earlier node of that name, and the present one has none of them until you pass them on"
        : `stay with the node that is called ${holder} now. Another node has its name, so write ${holder} in lux9.yaml and in policies`,
      command: holder === undefined ? commandOf("mesh", "allow", name, "--inherit") : "lux9 mesh allowed",
    })),
  ];
}
