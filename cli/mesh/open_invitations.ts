/** `lux9 invite --list` and `--cancel`, and the invitations that a revocation cancels. */
import type { Tree } from "../../9p/mod.ts";
import type { MeshStatus } from "../../services/mesh/mod.ts";
import { note, print, printJson, printLines, table, visible, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { momentText } from "../base/text/field_text.ts";
import { meshStatusOf, orderMesh, readMesh } from "../../services/jobs/mesh/order_mesh.ts";

type Invitations = NonNullable<MeshStatus["invitations"]>;

export async function listInvitations(tree: Tree, json: boolean | undefined): Promise<void> {
  const { invitations = [] } = await meshStatusOf(tree);
  const rows = invitations.map((one) => ({ ...one, expires: new Date(one.expires * 1000).toISOString() }));
  if (json) return printJson(rows);
  if (rows.length === 0) return print("No invitation is open");
  printLines(table(rows.map(({ id, role, only, replaces, by, usesLeft, expires }) =>
    [
      id,
      `${role}${only ? ` of ${only}` : ""}${replaces ? `, replaces ${replaces}` : ""}`,
      `from ${by}`,
      `${counted(usesLeft, "use")} left`,
      `expires ${momentText(expires)}`,
    ].map(visible)
  )));
}

export async function cancelInvitation(tree: Tree, id: string, json: boolean | undefined): Promise<void> {
  const { invitations, node } = await meshStatusOf(tree);
  await orderMesh(tree, ["cancel", id]);
  const inviter = invitations?.find((one) => one.id === id)?.by ?? node;
  // New nodes join at the inviter. If it answers, it has received the cancellation.
  const isDelivered = inviter === node ||
    await readMesh(tree, `peers/${inviter}/latency`).then(() => true, () => false);
  if (json) printJson({ cancelled: id, isDelivered });
  else print(`The invitation ${visible(id)} is cancelled. Nodes that have joined by it stay members`);
  if (!isDelivered) {
    warn(
      `${inviter} made it, and cannot be reached. Until it hears of this, a node can still join there: watch lux9 mesh peers`,
    );
  }
}

/** The invitations that end when this node is revoked. */
export function invitationsEndingWith({ invitations = [] }: MeshStatus, node: string): Invitations {
  return invitations.filter(({ replaces }) => replaces !== node);
}

/** Lists the invitations that a revocation has cancelled. */
export function reportCancelled(ending: Invitations): void {
  for (const { id, role, by, usesLeft } of ending) {
    const what = visible(`invitation ${id} (${role}, from ${by}, ${counted(usesLeft, "use")} left)`);
    note(`Cancelled the ${what}, since the revoked node may have it`);
  }
}
