import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { ignoreErrno, ignoreErrnoSync } from "../../../os/mod.ts";
import type { MeshStatus } from "../../mesh/mod.ts";
import { checkPlace } from "../../folders/check_place.ts";
import { localHomeOf, type PlannedCopy } from "../../space/copy_space.ts";
import { foldersOf, type WantedFolder } from "./folder_files.ts";
import { checkPlainCopy } from "./check_plain_copy.ts";
import { checkThin } from "./thin.ts";
import { inVolume } from "../volume_path.ts";
import { checkSpace, type SpaceOptions } from "./check_space.ts";
import type { FrontEnd } from "../front_end.ts";

/**
 * The checks before a folder is added, which change nothing. `plan` describes a volume that is not here yet.
 * Returns whether the folder is to be thin, or undefined to leave that as it is.
 */
export async function checkFolder(
  ui: FrontEnd,
  tree: Tree,
  { folder, path, direction, thin, allowPlainCopy }: WantedFolder,
  plan?: PlannedCopy,
  options: SpaceOptions = {},
): Promise<boolean | undefined> {
  if (thin) await checkThin(tree, folder, path);
  const rows = await foldersOf(tree);
  const before = rows.find((one) => one.folder === folder);
  // The node checks this too, but only after the command has made or fetched a volume.
  const home = before ? undefined : await localHomeOf(tree);
  // Only the node knows whether a folder continues the backup of a present volume, and so may contain others.
  const backup = plan ? plan.backup : {};
  if (home !== undefined) checkPlace({ folder, path, backup }, rows, home);
  // No copy starts then, except for a thin folder that becomes ordinary, which the node checks.
  if (before && (before.direction === direction || before.direction === "both" || before.path !== path)) {
    return thin;
  }
  plan ??= await planAt(tree, path);
  if (plan === undefined) return thin;
  if (!before) await checkPlainCopy(ui, tree, { folder, volume: plan.volume, path, allowPlainCopy });
  return await checkSpace(
    ui,
    tree,
    { ...plan, folder, direction, thin: thin ?? before?.thin },
    { ...options, path },
  );
}

/** Undefined for a path outside the volumes, which the node refuses. */
export async function planAt(tree: Tree, path: string): Promise<PlannedCopy | undefined> {
  const volumes = await volumesOf(tree);
  const found = ignoreErrnoSync(["EINVAL"], () => inVolume(volumes, path));
  if (found === undefined) return undefined;
  const { volume: { name, contents }, inside } = found;
  if (contents !== "on-demand") return { volume: name, inside };
  const mesh: Partial<MeshStatus> = JSON.parse(
    await ignoreErrno(["ENOENT"], tree.readText("/mesh/status.json")) ?? "{}",
  );
  const shared = mesh.volumes?.find(({ here }) => here?.name === name)?.name ?? name;
  return { volume: name, inside, shared, isOnDemand: true };
}
