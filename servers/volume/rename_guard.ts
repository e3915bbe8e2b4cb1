/** Makes a rename conditional, which 9P has no message for. See `GUARD_XATTR`. */
import { NineError } from "../../9p/mod.ts";
import { isPartName } from "../../state/store/mod.ts";
import type { Dentry } from "./tree/dentry.ts";
import type { VolumeTree } from "./tree/tree.ts";

/** A guard lasts as long as its client keeps a fid on the part, which holds the dentry in memory. */
const guards = new WeakMap<Dentry, { readonly name: string; readonly state: string }>();

/** Notes the file that `name` leads to in the part's directory. */
export function guardRename(tree: VolumeTree, part: Dentry, name: string): void {
  if (!isPartName(part.name)) throw new NineError("ENODATA", `${part.path} is not an unfinished upload`);
  guards.set(part, { name, state: stateOf(tree.child(part.parent, name)) });
}

/** Call in one turn with the rename of `part` to `name`, where `onto` is now. */
export function checkGuard(part: Dentry, name: string, onto: Dentry | undefined): void {
  const guard = guards.get(part);
  if (guard === undefined) return;
  guards.delete(part);
  if (guard.name !== name || guard.state === stateOf(onto)) return;
  throw new NineError("ESTALE", `${part.parent.pathTo(name)} has changed: read it again`);
}

function stateOf(dentry: Dentry | undefined): string {
  return dentry ? `${dentry.inode.ino}.${dentry.inode.version}` : "absent";
}
