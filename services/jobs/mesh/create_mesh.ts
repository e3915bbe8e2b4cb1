import { recoverySigner, recoveryText } from "../../../mesh/membership/mod.ts";
import type { Tree } from "../../../9p/mod.ts";
import { orderMesh } from "./order_mesh.ts";

const RECOVERY_BYTES = 16;

export function newRecoveryKey(): string {
  return recoveryText(crypto.getRandomValues(new Uint8Array(RECOVERY_BYTES)));
}

/** Makes a running node the first member of a new mesh. The mesh stores only the public half of the recovery key. */
export function createMesh(tree: Tree, mesh: string, name: string, recovery: string): Promise<void> {
  return orderMesh(tree, ["init", mesh, name, recoverySigner(recovery).key]);
}
