import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { MeshStatus } from "../../mesh/mod.ts";
import { meshStatusOf } from "../mesh/order_mesh.ts";
import { newVolumeNameOf } from "./volume_name.ts";

/** Notes the path in `taken`. */
export function freePath(wanted: string, taken: string[]): string {
  let path = wanted;
  for (let i = 2; taken.includes(path); i++) path = `${wanted}-${i}`;
  taken.push(path);
  return path;
}

/** Adds a number if this node or its mesh has a volume of that name. */
export async function freeVolumeName(tree: Tree, wanted: string): Promise<string> {
  const text = await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json"));
  const { volumes: shared = [] }: Partial<MeshStatus> = JSON.parse(text ?? "{}");
  const taken = [...await volumesOf(tree), ...shared].map(({ name }) => name);
  return taken.includes(wanted) ? freePath(wanted.slice(0, 60), taken) : wanted;
}

/** The command that syncs a folder with the mesh's volume of its name. On a second machine the volume exists already. */
export async function meshSyncWords(tree: Tree, folder: string, typed = folder): Promise<string[]> {
  const name = newVolumeNameOf(folder);
  const isShared = (await meshStatusOf(tree)).volumes.some((volume) => volume.name === name);
  return isShared ? ["subscribe", name, "--sync", typed] : ["share", typed, "--sync"];
}
