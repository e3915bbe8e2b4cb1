import { refuse } from "../command_line/dry_run.ts";
import type { Where } from "../reach.ts";
import { meshStatusOf } from "./order_mesh.ts";
import { withMesh } from "./with_mesh.ts";

/** For a dry run of an admin's command: fails if one of `nodes` is no member, or if this node may not give it. */
export async function checkAdmin(
  where: Where,
  nodes: readonly string[],
  hasRecoveryKey = false,
): Promise<void> {
  const { members, role } = await withMesh(where, meshStatusOf);
  const unknown = nodes.find((node) => !members.some(({ name }) => name === node));
  if (unknown !== undefined) refuse(`The mesh has no node ${unknown}: see lux9 mesh peers`);
  if (role !== "admin" && !hasRecoveryKey) refuse(`This node is a ${role}: run the command on an admin`);
}
