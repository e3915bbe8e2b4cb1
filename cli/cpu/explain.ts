/** The messages of `lux9 cpu` for a refusal. Only an errno crosses `/n`, so they are made from the mesh's status. */
import { Errno, errnoOf, NineError, reasonOf, type Tree } from "../../9p/mod.ts";
import { reasonOnPath } from "../../faces/client/control/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { whyUnconnected } from "../mesh/why_unconnected.ts";
import { visible } from "../base/output.ts";
import type { MeshStatus } from "../../services/mesh/mod.ts";

export async function meshStatusOf(tree: Tree): Promise<MeshStatus> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json"));
  if (text !== undefined) return JSON.parse(text);
  throw new NineError("ENOENT", "This node is in no mesh: lux9 mesh init NAME founds one");
}

/** Why `/n/NODE/cpu` has failed. This node itself is not below `/n`. */
export async function explainRefusal(
  tree: Tree,
  node: string,
  thrown: unknown,
): Promise<{ isSelf: boolean; explained: NineError }> {
  const mesh = await meshStatusOf(tree);
  const { node: self, members } = mesh;
  const member = members.find(({ name }) => name === node);
  const errno = errnoOf(thrown);
  const policyHint = errno === Errno.EACCES ? ". If that is allowed already, check its policies" : "";
  const reason = member === undefined
    ? `The mesh has no node ${node}: lux9 mesh peers lists them`
    : member.way === "away"
    ? `${node} is away: lux9 mesh peers says why`
    : errno === Errno.ENOENT || errno === Errno.EACCES
    ? `${node} does not run programs for ${visible(self)}. On ${node}: lux9 mesh allow ${
      visible(self)
    } --cpu` + policyHint
    : errno === Errno.EAGAIN
    ? `You have too many jobs on ${node}: see lux9 cpu ${node} --jobs`
    : `${node} cannot run programs now (${reasonOf(thrown)}). On ${node}, lux9 status says why`;
  return { isSelf: node === self, explained: new NineError(errno, whyUnconnected(mesh) ?? reason) };
}

export async function withLoggedReason(tree: Tree, path: string, thrown: unknown): Promise<NineError> {
  return new NineError(errnoOf(thrown), await reasonOnPath(tree, path, thrown) ?? reasonOf(thrown));
}
