import { parseInvitation } from "../membership/mod.ts";
import { checkInNoMesh } from "./founding.ts";
import { meshIdentityOf, takesNewIdentity } from "./mesh_identity.ts";
import { StoredMembership } from "./stored_membership.ts";
import { MeshFolder } from "./mesh_folder.ts";
import type { MeshConfig } from "./mesh_config.ts";
import { RunningMesh } from "./running_mesh.ts";

/** Joins with a home on which no node runs. Returns the names of the mesh and the node. The caller holds the home's lock. */
export async function joinWithoutNode(
  home: string,
  line: string,
  name: string,
  version: string,
  config: MeshConfig | undefined,
): Promise<{ mesh: string; node: string }> {
  const invitation = parseInvitation(line, Math.floor(Date.now() / 1000));
  const own = MeshFolder.of(home);
  const before = meshIdentityOf(own);
  if (before && !takesNewIdentity(before, invitation.mesh, name)) checkInNoMesh(home, invitation.mesh);
  // The old identity stays until the mesh has admitted the new one.
  const folder = before ? new MeshFolder(`${own.path}/next`) : own;
  if (before && (folder.exists || folder.copiedAs)) folder.remove();
  const mesh = new RunningMesh({
    folder,
    kept: new StoredMembership(folder, invitation.mesh),
    config,
    version,
    onEvent: () => {},
    onError: () => {},
  });
  try {
    await mesh.join(invitation, name);
  } finally {
    await mesh.close();
  }
  if (before) own.replaceBy(folder);
  return { mesh: mesh.kept.membership.name, node: mesh.kept.self!.name };
}
