/** Binds of `lux9.yaml` whose source is in the tree of another node, below `/n`. */
import { NineError, type RequestContext } from "../../9p/mod.ts";
import type { Namespace } from "../../namespace/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";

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

export function isOfPeer({ mount }: Backing): boolean {
  return mount.label.startsWith("node:");
}
