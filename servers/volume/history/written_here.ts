import { type NodeRow, ownAuthor } from "../../../state/store/mod.ts";
import type { VolumeStore } from "../store.ts";
import { Dentry } from "../tree/dentry.ts";

/** Whether this replica made a symlink, or wrote the present contents of a file that does not merge as text. Also for a node of `snapshots`. */
export function isWrittenHere({ index }: VolumeStore, node: object): boolean {
  const row = node instanceof Dentry ? index.node(node.inode.ino) : (node as { readonly row?: NodeRow }).row;
  return row?.author === ownAuthor(index);
}
