import { basename } from "node:path";
import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { MeshStatus } from "../../mesh/mod.ts";
import { meshStatusOf } from "../mesh/order_mesh.ts";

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
  const name = basename(folder);
  const isShared = (await meshStatusOf(tree)).volumes.some((volume) => volume.name === name);
  return isShared ? ["subscribe", name, "--sync", typed] : ["share", typed, "--sync"];
}

export function volumeNameOf(folder: string): string {
  return basename(folder).replace(/[^A-Za-z0-9._-]+/g, "-").replace(/^[^A-Za-z0-9]+/, "").slice(0, 64);
}

/** The name of a new backup folder's volume. It leaves room for a number, which is added if the name is in use. */
export function backupNameOf(folder: string): string {
  return volumeNameOf(folder).slice(0, 60) || "folder";
}
