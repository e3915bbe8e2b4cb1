import type { MeshFolder } from "./mesh_folder.ts";
import { StoredMembership } from "./stored_membership.ts";

/** A home's identity in its mesh. */
export interface MeshIdentity {
  readonly mesh: string;
  readonly id: string;
  readonly node: string;
  readonly key: string;
  /** Its key is removed or forked. */
  readonly isExpelled: boolean;
  /** Another home may have its key. */
  readonly isCopy: boolean;
}

/** Undefined if the home is in no mesh. */
export function meshIdentityOf(folder: MeshFolder): MeshIdentity | undefined {
  if (!folder.exists) return undefined;
  const { membership: { name, id }, self, key } = new StoredMembership(folder);
  const isExpelled = Boolean(self?.removed || self?.isForked);
  return { mesh: name, id, node: self?.name ?? "", key, isExpelled, isCopy: folder.copiedAs !== undefined };
}

/** Whether a member may join the mesh `id` as a new node. A copy that keeps its name is a restored or moved home. */
export function takesNewIdentity(now: MeshIdentity, id: string, name: string): boolean {
  return now.isExpelled || now.isCopy && now.id === id && now.node !== name;
}
