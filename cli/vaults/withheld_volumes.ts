import type { Tree } from "../../9p/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import type { MeshStatus } from "../../services/mesh/mod.ts";
import { visible, warn } from "../base/output.ts";

/** A vault node hides the volumes that this node may not have. Without a warning, their backups would seem to be lost. */
export async function warnOfWithheld(tree: Tree, vault: string, volume?: string): Promise<void> {
  const text = withheldText(await meshStatusIfAny(tree), vault, volume);
  if (text) warn(visible(text));
}

export function withheldText(
  { role, members = [], volumes = [] }: Partial<MeshStatus>,
  vault: string,
  volume?: string,
): string | undefined {
  const isVaultNode = members.some((one) => one.name === vault && one.role === "vault" && one.way !== "self");
  if (role === "admin" || !isVaultNode) return undefined;
  const names = volumes.filter(({ name, access }) => !access && (volume ?? name) === name).map(({ name }) =>
    name
  );
  if (names.length === 0) return undefined;
  return `${vault} shows only the volumes that are shared with this node. For backups of ${
    names.join(", ")
  }, run this command on an admin`;
}

/** Empty if the node is in no mesh, or does not show it to this user. */
export async function meshStatusIfAny(tree: Tree): Promise<Partial<MeshStatus>> {
  return JSON.parse(await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/mesh/status.json")) ?? "{}");
}
