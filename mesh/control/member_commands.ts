/** The lines of `/mesh/ctl` that admit, rename and remove members. */
import { NineError } from "../../9p/mod.ts";
import {
  type Key,
  lineOf,
  type Member,
  recoverySigner,
  renaming,
  type Role,
  type Signer,
} from "../membership/mod.ts";
import type { RunningMesh } from "../runtime/mod.ts";
import type { MeshVolumes } from "../replication/shares/mod.ts";
import type { ControlLine } from "./control_line.ts";
import { invitationId, openInvitations } from "./status.ts";

const ROLES = ["member", "admin", "reader", "relay", "vault"] as const;
type GivenRole = typeof ROLES[number];

/** The recovery key, if the line has one. Without it this node signs. */
export function signerOf(line: ControlLine): Signer | undefined {
  const recovery = line.option("recovery");
  return recovery === undefined ? undefined : recoverySigner(recovery);
}

export function changeRole(line: ControlLine, { kept }: RunningMesh): void {
  const role = ROLES.find((one) => one === line.at(1));
  if (role === undefined) {
    throw new NineError("EINVAL", `${JSON.stringify(line.at(1))} is no role: write ${ROLES.join(", ")}`);
  }
  const { key, name, only } = kept.named(line.at(0));
  if (only) {
    throw new NineError(
      "EINVAL",
      `${name} is a guest, and a role would apply to the whole mesh. To change its access to its volume: ` +
        `lux9 invite --replace ${name} --only VOLUME --role member or reader. To admit it fully, revoke it and invite it without --only`,
    );
  }
  kept.write({ kind: "role", member: key, ...roleFields(role) }, signerOf(line));
}

/** A member that is to be replaced is removed at once: its machine is lost, or its key cannot be trusted. */
export function invite(line: ControlLine, mesh: RunningMesh, volumes: MeshVolumes): void {
  // Read first, so that a line with a wrong option removes nobody.
  const replaces = line.option("replaces");
  const isInherited = replaces !== undefined && !line.has("role");
  const role = isInherited ? inheritedRole(presentOrRemoved(replaces, mesh)) : line.oneOf("role", ROLES);
  const invitation = {
    kind: "invite" as const,
    key: line.at(0),
    ...line.has("only") ? guestFields(role, volumes.find(line.option("only")!).id, mesh) : roleFields(role),
    expires: line.number("expires"),
    uses: line.number("uses"),
  };
  if (replaces === undefined) return mesh.kept.write(invitation);
  const former = presentOrRemoved(replaces, mesh);
  const successor = lineOf(mesh.kept.membership.successors, former.key).at(-1)!;
  const refusal = former.key === mesh.kept.key
    ? `${replaces} is this node: replace it on another admin. lux9 mesh role NODE admin makes one`
    : successor !== former.key
    ? `${replaces} was replaced already, by the node that is called ${
      mesh.nameOf(successor)
    }: replace that one`
    : invitation.uses !== 1
    ? `Only one node can take the place of ${replaces}: leave out --uses`
    : former.only && !line.has("only")
    ? `${replaces} is a guest, and its replacement would be a full member: add --only VOLUME`
    : undefined;
  if (refusal !== undefined) throw new NineError("EINVAL", refusal);
  if (!former.removed) revoke(replaces, mesh, volumes);
  mesh.kept.write({ ...invitation, replaces, predecessor: former.key });
}

/** A replacement keeps the limits of the former node's role. Only a named role makes an admin. */
function inheritedRole({ role, only, isVault }: Member): GivenRole {
  if (only) return only.mayWrite ? "member" : "reader";
  if (isVault) return "vault";
  return role === "admin" ? "member" : role;
}

export function cancel(id: string, { kept, versions }: RunningMesh): void {
  const invitation = openInvitations(kept.membership).find((one) => invitationId(one) === id);
  if (invitation === undefined) {
    throw new NineError(
      "ENOENT",
      `No open invitation has the id ${JSON.stringify(id)}: lux9 invite --list shows them`,
    );
  }
  versions.checkAllUpgraded("Cancelling an invitation");
  kept.write({ kind: "cancel", invitation: invitation.id });
}

export function rename(name: string, newName: string, { kept, versions }: RunningMesh): void {
  const bodies = renaming(kept.membership, kept.named(name), newName);
  versions.checkAllUpgraded("Renaming a node");
  kept.writeAll(bodies);
}

/** With the recovery key, this also confirms an earlier removal, which makes that final. */
export function revoke(name: string, mesh: RunningMesh, volumes: MeshVolumes, recovery?: Signer): void {
  const { kept } = mesh;
  const { members, successors } = kept.membership;
  const { key, removed } = presentOrRemoved(name, mesh);
  if (key === kept.key) {
    throw new NineError("EINVAL", `${name} is this node: lux9 mesh leave takes it out of the mesh`);
  }
  const removal = { kind: "remove" as const, member: key, counts: volumes.countsOf(key) };
  if (recovery === undefined) {
    if (!removed) {
      kept.write(removal);
      return cancelOpenInvitations(kept, key);
    }
    const advice = removed.isReversible ? `. To make that final: lux9 mesh revoke ${name} --recovery` : "";
    throw new NineError(
      "ENOENT",
      `The mesh has no member ${JSON.stringify(name)}: it was removed already${advice}`,
    );
  }
  if (recovery.key !== kept.membership.recovery) {
    throw new NineError(
      "EACCES",
      `That is not the recovery key of the mesh ${kept.membership.name}: use the one that lux9 mesh init printed`,
    );
  }
  const predecessor = members.values().find((one) =>
    one.removed?.isReversible && lineOf(successors, one.key).includes(key)
  );
  if (predecessor && !removed) {
    throw new NineError(
      "EINVAL",
      `${name} is ambiguous: a new machine has that name, and the one that it replaced is called ${predecessor.name} now. ` +
        `Confirm that one's revocation first: lux9 mesh revoke ${predecessor.name} --recovery`,
    );
  }
  kept.write({ ...removal, last: kept.operations.removalToConfirm(key, kept.key) }, recovery);
  cancelOpenInvitations(kept, key, recovery);
}

/** The removed node may have any invitation, and could join again by it. The one for its replacement was made without it. */
function cancelOpenInvitations(kept: RunningMesh["kept"], removed: Key, recovery?: Signer): void {
  for (const { id, predecessor } of openInvitations(kept.membership)) {
    if (predecessor !== removed) kept.write({ kind: "cancel", invitation: id }, recovery);
  }
}

function presentOrRemoved(name: string, { kept }: RunningMesh): Member {
  return kept.membership.members.values().find((one) => one.name === name) ?? kept.named(name);
}

function roleFields(role: GivenRole): { role: Role; isVault?: true } {
  return role === "vault" ? { role: "relay", isVault: true } : { role };
}

function guestFields(
  role: GivenRole,
  share: string,
  { versions }: RunningMesh,
): Pick<Member, "role" | "only"> {
  if (role !== "member" && role !== "reader") {
    throw new NineError(
      "EINVAL",
      `A guest cannot have the role ${role}: use member to let it write, or reader`,
    );
  }
  versions.checkAllUpgraded("Inviting a guest");
  return { role: "relay", only: { share, mayWrite: role === "member" } };
}
