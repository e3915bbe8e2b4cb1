import type { MeshStatus } from "../../mesh/mod.ts";
import { commandOf } from "../../../lib/text/lux9_command.ts";
import type { Line } from "../line.ts";
import { counted } from "../../../lib/text/counted.ts";
import { isWithin } from "../../../os/mod.ts";
import type { Facts } from "../facts.ts";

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
    ...members.filter(({ isOutdated }) => isOutdated).map(({ name, version }) => ({
      ...WARNING,
      name: `version of ${name}`,
      text: `is ${version}, so that node is refused: install the new version over it`,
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

/** Shares that have ended or changed hands, while the folders of this node go on as before. */
export function shareLines({ mesh, folders = [], volumes = [] }: Facts): Line[] {
  const writable = mesh?.volumes.filter(({ access, here }) => access === "write" && !here?.isReceiveOnly);
  return [
    ...folders.flatMap(({ folder, path, direction, unsynced }): Line[] => {
      const share = writable?.find(({ here }) => here?.at.some((place) => isWithin(path, place)));
      if (!share || direction !== "receive-only" || unsynced.count === 0) return [];
      return [{
        // The owner may have chosen that direction, but it makes no sense on a share's only writer.
        ...share.isReadOnly ? { kind: "check", level: "attention" } : WARNING,
        name: `direction of ${folder}`,
        text: `is receive-only, although this node may change that share. No other node or vault gets its ${
          counted(unsynced.count, "change")
        }`,
        command: commandOf("folder", "add", folder, path, "--no-receive-only"),
      }];
    }),
    ...volumes.filter((name) => mesh?.unshared?.includes(name)).map((name): Line => (
      {
        kind: "check",
        name: `share of ${name}`,
        level: "ok",
        text: "has ended, so this volume no longer syncs with other nodes",
      }
    )),
  ];
}
