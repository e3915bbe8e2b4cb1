import { admit, invite, joinRequest, recoverySigner, recoveryText, type Role } from "../../membership/mod.ts";
import { SimulatedDisk } from "../../../state/disk/testing/simulated_disk.ts";
import { StoredMembership } from "../stored_membership.ts";
import { MeshFolder } from "../mesh_folder.ts";

const now = () => Math.floor(Date.now() / 1000);

/** A founder and a member that has just joined. */
export function twoMembers(role: Role = "member"): [StoredMembership, StoredMembership] {
  const alpha = new StoredMembership(new MeshFolder("a", new SimulatedDisk()), "new");
  const recovery = recoverySigner(recoveryText(new Uint8Array(16))).key;
  alpha.write({ kind: "found", name: "lab", founder: "alpha", recovery });
  return [alpha, joinedAt(alpha, "beta", role)];
}

/** A new member that `inviter` admits. No other member hears of it. */
export function joinedAt(
  inviter: StoredMembership,
  name: string,
  role: Role = "member",
  only: { share: string; mayWrite: boolean } | undefined = undefined,
): StoredMembership {
  const secret = new Uint8Array(16).fill(name.charCodeAt(0));
  inviter.write(invite(secret, { role, ...only && { only }, expires: now() + 1000, uses: 1 }));
  const mesh = inviter.membership.id;
  const joined = new StoredMembership(new MeshFolder(name, new SimulatedDisk()), mesh);
  const line = { mesh, inviter: inviter.key, addresses: [], expires: now() + 1000, secret };
  inviter.write(admit(joinRequest(line, joined.key, name), joined.key, inviter.membership, now()));
  for (const message of inviter.tell()) joined.receive(message);
  return joined;
}
