/** Binds of `lux9.yaml` whose source is in the tree of another node, below `/n`. */
import { NineError, type RequestContext } from "../../9p/mod.ts";
import { namesOf, type Namespace } from "../../namespace/mod.ts";
import { Errno, errnoOf, ignoreErrno } from "../../os/mod.ts";
import { isInMesh } from "../home/mod.ts";

export type Backing = Awaited<ReturnType<Namespace["bind"]>>;

/** The source is missing for now: the mesh has not started, or the node is away or does not export the path. */
export class PeerAbsent extends NineError {}

/** The file at that path, if the tree of a member that is online has it. */
export async function peerBacking(
  namespace: Namespace,
  path: string,
  call: RequestContext,
): Promise<Backing | undefined> {
  const found = await ignoreErrno(["ENOENT", "ENOTCONN", "EACCES"], namespace.backingAt(path, call));
  return found && isOfPeer(found) ? found : undefined;
}

/** Whether the path is in the tree of a member of the mesh that cannot be asked now. It is false for an unknown node. */
export async function isPeerAway(
  { namespace, home, call }: { namespace: Namespace; home: string; call: RequestContext },
  path: string,
): Promise<boolean> {
  const name = namesOf(path)[1];
  if (name === undefined) return false;
  if (await peerBacking(namespace, `/n/${name}`, call)) {
    return await namespace.backingAt(path, call).then(
      () => false,
      (thrown) => errnoOf(thrown) === Errno.ENOTCONN,
    );
  }
  // The mesh starts after the mounts.
  if (!isInMesh(home)) return false;
  const { MeshFolder, StoredMembership }: typeof import("../../mesh/runtime/mod.ts") = await import(
    import.meta.resolve("../../mesh/runtime/mod.ts")
  );
  const { members, key } = new StoredMembership(MeshFolder.of(home));
  return members.some((member) => member.name === name && member.key !== key && member.role !== "relay");
}

export function isOfPeer({ mount }: Backing): boolean {
  return mount.label.startsWith("node:");
}
