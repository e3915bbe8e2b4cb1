import { refuse } from "../base/command_line/dry_run.ts";
import type { ConnectOptions } from "../base/connect.ts";
import { meshStatusOf } from "../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "./with_mesh.ts";
import { findMember } from "../../lib/text/mesh_names.ts";

/** For a dry run of an admin's command: fails if one of `nodes` is no member, or if this node may not give it. */
export async function checkAdmin(
  options: ConnectOptions,
  nodes: readonly string[],
  hasRecoveryKey = false,
  takesRemoved = hasRecoveryKey,
): Promise<void> {
  const { members, role, removed = [] } = await withMesh(options, meshStatusOf);
  for (const node of nodes) {
    if (!takesRemoved || !removed.some(({ name }) => name === node)) findMember(members, node);
  }
  if (role !== "admin" && !hasRecoveryKey) refuse(`This node is a ${role}: run the command on an admin`);
}
