import { cancelRevokedInvitations } from "../../faces/access/mod.ts";
import { cancelInvitation } from "../../mesh/control/mod.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";

/** Cancels the invitations of devices that were revoked while the node was stopped. */
export async function cancelPendingInvitations(home: string, mesh: RunningMesh): Promise<void> {
  await cancelRevokedInvitations(httpFolder(home), (id) => Promise.try(cancelInvitation, id, mesh));
}
