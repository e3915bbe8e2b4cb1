import type { Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { cancelRevokedInvitations, type Dependent, type Devices } from "../../access/mod.ts";
import { order } from "../control/mod.ts";

/**
 * Ends devices with their links, sign-ins and unused invitations, and returns what ended with them. Only invitations need the
 * node, so `connect` is called last, and only if there are any.
 */
export async function revokeDevices(
  devices: Devices,
  ids: readonly string[],
  connect: () => Promise<Tree>,
): Promise<Dependent[]> {
  const dependents = new Map(ids.flatMap((id) => devices.dependents(id)).map((one) => [one.id, one]));
  // A mistyped id must not leave the other devices in force.
  const ends = await Promise.allSettled(
    ids.filter((id) => !dependents.has(id)).map((id) => devices.tokens.revoke(id)),
  );
  const cancelled = await cancelRevokedInvitations(devices.tokens.httpFolder, async (id) => {
    await using tree = await connect();
    await order(tree, ["mesh", "cancel", id], "/ctl");
  }).finally(() => {
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  });
  return [...dependents.values()].filter(({ kind, name }) =>
    kind !== "invitation" || cancelled.includes(name)
  );
}

/** The invitations by which a node can still join the mesh. */
export async function openInvitationIds(tree: Tree): Promise<string[]> {
  const { invitations = [] }: { invitations?: { id: string }[] } = JSON.parse(
    await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json")) ?? "{}",
  );
  return invitations.map(({ id }) => id);
}
