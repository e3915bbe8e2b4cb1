import type { Tree } from "../../../9p/mod.ts";
import { type Gap, needsAttention } from "../../../lib/stages/mod.ts";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";
import type { MeshStatus } from "../../mesh/mod.ts";

/** The folders on connected nodes that sync with the volume of a path, and will not catch up by themselves. */
export async function peerGaps(tree: Tree, path: string): Promise<Gap[]> {
  const text = await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/mesh/status.json"));
  const { volumes = [] }: Partial<MeshStatus> = JSON.parse(text ?? "{}");
  const gaps = volumes.find(({ here }) => here?.at.some((at) => isWithin(path, at)))?.here?.gaps ?? [];
  return gaps.filter((gap) => gap.node !== undefined && needsAttention(gap));
}
