import { agreedJournal, startJournal } from "../home/mod.ts";
import { NineError } from "../../os/mod.ts";
import { checkName, type Key, type TpmPin } from "../membership/mod.ts";
import { StoredMembership } from "./stored_membership.ts";
import { MeshFolder } from "./mesh_folder.ts";

export interface Founding {
  /** The mesh's name. */
  readonly mesh: string;
  /** This node's name in it. */
  readonly node: string;
  /** The public half of the recovery key. */
  readonly recovery: Key;
  readonly tpm?: TpmPin;
}

/** Founds a mesh with this home as its only member. Throws EEXIST if it is in one. The caller holds the home's lock. */
export function foundMesh(home: string, { mesh, node, recovery, tpm }: Founding): StoredMembership {
  checkInNoMesh(home);
  checkName(mesh, "mesh");
  checkName(node, "node");
  const kept = new StoredMembership(MeshFolder.of(home), "new");
  kept.write({ kind: "found", name: mesh, founder: node, recovery });
  if (tpm) kept.write({ kind: "tpm", member: kept.key, tpm });
  startJournal(agreedJournal(home, kept.key));
  return kept;
}

/** `invitedTo` is the id of the mesh that the node wants to join. */
export function checkInNoMesh(home: string, invitedTo?: string): void {
  const folder = MeshFolder.of(home);
  if (!folder.exists) return;
  const kept = new StoredMembership(folder);
  // A removed key stays removed, and a forked one is useless. So the node drops it, and goes on with a new identity.
  if (kept.self?.removed || kept.self?.isForked) return folder.remove();
  const { name, id } = kept.membership;
  // A clone that left first would keep the keys of the original's volumes.
  if (id === invitedTo) {
    const advice = folder.copiedAs
      ? `It is a copy of ${kept.self?.name}: with another --name it joins ${name} as a new node`
      : "If this machine is a clone, give it its own /etc/machine-id, or run both nodes until lux9 status here " +
        "reports two data directories. Then, with the node running, join with another --name";
    throw new NineError("EEXIST", `This node is in the mesh ${name} already. ${advice}`);
  }
  const copy = folder.copiedAs
    ? `. It is a copy of ${kept.self?.name}: with another --name it joins ${name} as a new node`
    : ". To be in two meshes, run a second node with another --home";
  throw new NineError(
    "EEXIST",
    `This node is in the mesh ${name} already: lux9 mesh leave takes it out${copy}`,
  );
}
