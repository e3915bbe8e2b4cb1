import type { Tree } from "../../../9p/mod.ts";
import { order } from "../../../faces/client/control/mod.ts";
import { meshStatusOf } from "./order_mesh.ts";

export interface Joined {
  readonly mesh: string;
  readonly node: string;
  readonly isRunning: boolean;
}

export async function joinByNode(tree: Tree, invitation: string, name: string): Promise<Joined> {
  // Chat programs wrap the line.
  await order(tree, ["mesh", "join", invitation.replace(/\s+/g, ""), name], "/ctl");
  return { ...await meshStatusOf(tree), isRunning: true };
}

export function otherNameText(wanted: string, given: string): string {
  return given.startsWith(`${wanted}-`)
    ? `The name ${wanted} belongs to another node, or a removed one. lux9 invite --replace ${wanted} passes it on, and removes that node from the mesh`
    : `The invitation replaces ${given}, so this node has that name instead of ${wanted}`;
}
