import { Errno, errnoOf, NineError, type Tree } from "../../../9p/mod.ts";
import { order, reasonOnPath } from "../../../faces/client/control/mod.ts";
import { Exit, ignoreErrno } from "../../../os/mod.ts";
import type { MeshStatus } from "../../mesh/mod.ts";

const IN_NO_MESH =
  "This node is in no mesh: lux9 mesh init NAME founds one, and lux9 join INVITATION joins one";

/** Writes a line to `/mesh/ctl`. Exit code 1 where the node is in no mesh. */
export async function orderMesh(tree: Tree, words: readonly string[]): Promise<void> {
  await order(tree, ["mesh", ...words], "/ctl");
}

export async function meshStatusOf(tree: Tree): Promise<MeshStatus> {
  return JSON.parse(await readMesh(tree, "status.json"));
}

/** The local names of the shared volumes that this node has. A node without a mesh has none. */
export async function sharedVolumesOf(tree: Tree): Promise<string[]> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json"));
  const { volumes = [] }: Partial<MeshStatus> = JSON.parse(text ?? "{}");
  return volumes.flatMap(({ here }) => here?.name ?? []);
}

/** A file of `/mesh`, as text. */
export async function readMesh(tree: Tree, path: string): Promise<string> {
  try {
    return await tree.readText(`/mesh/${path}`);
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT && !await tree.stat("/mesh").catch(() => undefined)) {
      throw new Exit("failed", IN_NO_MESH);
    }
    const reason = await reasonOnPath(tree, `/mesh/${path}`, thrown);
    throw reason === undefined ? thrown : new NineError(errnoOf(thrown), reason);
  }
}
