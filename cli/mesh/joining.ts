/** The parts that `join`, `up --join` and `init` have in common. */
import { existsSync, rmSync } from "node:fs";
import { invitationSigner, parseInvitation } from "../../mesh/membership/mod.ts";
import {
  MeshFolder,
  type MeshIdentity,
  meshIdentityOf,
  StoredMembership,
  takesNewIdentity,
} from "../../mesh/runtime/mod.ts";
import type { Tree } from "../../9p/mod.ts";
import { isInMesh, keyFileOf, volumeFolder, volumesIn } from "../../node/home/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { note, print, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import { VERSION } from "../version.ts";
import { usualNodeName } from "../../services/jobs/mesh/node_name.ts";
import { meshStatusOf } from "../../services/jobs/mesh/order_mesh.ts";
import { withHome } from "./take_home.ts";
import { joinByNode, type Joined, otherNameText } from "../../services/jobs/mesh/join_mesh.ts";

/** Through the node if one runs. */
export function joinMesh(options: ConnectOptions, invitation: string, name: string): Promise<Joined> {
  return withHome(options, async () => {
    await using tree = await connectToNode(options);
    return await joinByNode(tree, invitation, name);
  }, async (home) => {
    const { loadMesh } = await import("../../services/mod.ts");
    const { readConfig } = await import("../../node/config/mod.ts");
    const { joinWithoutNode } = await loadMesh();
    const folder = MeshFolder.of(home);
    if (
      folder.exists && folder.copiedAs === "disk" && usesInvitation(meshIdentityOf(folder), invitation, name)
    ) {
      await renewVolumeKeys(home);
    }
    return {
      ...await joinWithoutNode(home, invitation, name, VERSION, readConfig(home).mesh),
      isRunning: false,
    };
  });
}

/** A volume takes a new key when its database is a new file, which on a cloned disk it is not. */
async function renewVolumeKeys(home: string): Promise<void> {
  rmSync(keyFileOf(home), { force: true });
  for (const name of volumesIn(home)) {
    const database = `${volumeFolder(home, name)}/index.sqlite`;
    if (!existsSync(database)) continue;
    await Deno.copyFile(database, `${database}.new`);
    using copy = await Deno.open(`${database}.new`);
    await copy.sync();
    await Deno.rename(`${database}.new`, database);
  }
}

/** A service passes `--join` at every start, so an invitation that a member cannot use does not stop its node. */
export async function joinAtStart(
  tree: Tree,
  home: string,
  invitation: string,
  name = usualNodeName(),
): Promise<void> {
  const now = await meshIdentityIn(home, tree);
  try {
    if (now && !usesInvitation(now, invitation, name)) return note(unusedText(now, invitation));
    checkRemovalHolds(home, now, invitation);
    const { mesh, node } = await joinByNode(tree, invitation, name);
    print(`Joined the mesh ${mesh} as ${node}`);
    if (node !== name) note(otherNameText(name, node));
  } catch (thrown) {
    if (now === undefined) throw thrown;
    warn(
      `The invitation was not used, and ${now.node} stays ${
        now.isExpelled ? "removed from" : "in"
      } the mesh ${now.mesh}: ${reasonOf(thrown)}`,
    );
  }
}

/** A script or a service passes the same invitation at every run, which must not undo `mesh revoke`. Throws EACCES. */
export function checkRemovalHolds(home: string, now: MeshIdentity | undefined, invitation: string): void {
  if (!now?.isExpelled) return;
  const { membership, self } = new StoredMembership(MeshFolder.of(home));
  if (self?.isForked && !self.removed) return;
  const { key } = invitationSigner(parseInvitation(invitation, 0).secret);
  if (membership.invitations.values().some((one) => one.key === key && one.joined.includes(now.key))) {
    throw new NineError(
      "EACCES",
      `${now.node} was removed after it joined by this invitation: lux9 invite on an admin makes a new one`,
    );
  }
}

/** A running node knows of a twin, and knows of its removal before the files do. */
export async function meshIdentityIn(home: string, tree?: Tree): Promise<MeshIdentity | undefined> {
  const stored = isInMesh(home) ? meshIdentityOf(MeshFolder.of(home)) : undefined;
  if (!stored || !tree) return stored;
  const { isCopy = false, state } = await meshStatusOf(tree);
  return { ...stored, isCopy, isExpelled: stored.isExpelled || state === "removed" };
}

/** The id of an invitation's mesh, also after it has expired. */
export function meshOf(invitation: string): string {
  return parseInvitation(invitation, 0).mesh;
}

export function usesInvitation(now: MeshIdentity | undefined, invitation: string, name: string): boolean {
  return now === undefined || takesNewIdentity(now, meshOf(invitation), name);
}

export function unusedText({ id, mesh, node }: MeshIdentity, invitation: string): string {
  const other = id === meshOf(invitation)
    ? ""
    : ". The invitation is for another mesh: run lux9 mesh leave first";
  return `The invitation was not used: this node is in the mesh ${mesh} already, and keeps the name ${node}${other}`;
}
