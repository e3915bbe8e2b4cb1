import { parseInvitation } from "../member/mod.ts";
import { checkInNoMesh } from "./founding.ts";
import { StoredMembership } from "./stored_membership.ts";
import { MeshFolder } from "./mesh_folder.ts";
import { type MeshConfig, RunningMesh } from "./running_mesh.ts";

/** Joins with a home on which no node runs. Returns the names of the mesh and the node. The caller holds the home's lock. */
export async function joinWithoutNode(
  home: string,
  line: string,
  name: string,
  version: string,
  config: MeshConfig | undefined,
): Promise<{ mesh: string; node: string }> {
  const invitation = parseInvitation(line, Math.floor(Date.now() / 1000));
  checkInNoMesh(home);
  const folder = MeshFolder.of(home);
  const mesh = new RunningMesh({
    ...{ folder, kept: new StoredMembership(folder, invitation.mesh), config, version },
    onEvent: () => {},
    onTrouble: () => {},
  });
  try {
    await mesh.join(invitation, name);
    return { mesh: mesh.kept.membership.name, node: mesh.kept.self!.name };
  } finally {
    await mesh.close();
  }
}
