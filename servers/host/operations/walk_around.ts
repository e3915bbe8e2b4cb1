import { NineError } from "../../../9p/interface/mod.ts";
import type { RequestContext } from "../../../9p/mod.ts";
import type { Dentry } from "../dentry.ts";
import { path } from "../libc/cstring.ts";
import { stat, wordsOf } from "../libc/statx.ts";
import type { HostTree } from "../tree.ts";
import { walk } from "./names.ts";

type Walk = (tree: HostTree, dir: Dentry, name: string, call: RequestContext) => Dentry;

/**
 * Returns a name lookup (9P's walk) that refuses the node's data directory, `home`, to everyone but the node's owner.
 * Exports ignore permission bits, so anyone who may read a served folder above it could otherwise read the node's keys.
 * The directory is recognised by its inode, since it may have several paths, and a folder above it may be renamed.
 */
export function walkAround(home: string): Walk {
  const atStart = identityAt(home);
  return (tree, dir, name, { user }) => {
    const dentry = walk(tree, dir, name);
    if (!dentry.inode.isDir || user.standing === "owner" && user.scopes === undefined) return dentry;
    tree.look(dentry);
    const reached = lastIdentity();
    if (reached !== atStart && reached !== identityAt(home)) return dentry;
    throw new NineError(
      "EACCES",
      `${tree.pathOf(dentry)} is the node's data directory, which only its owner may use`,
    );
  };
}

function identityAt(folder: string): string | undefined {
  return wordsOf(path(folder)) && lastIdentity();
}

function lastIdentity(): string {
  return `${stat.device} ${stat.inoHigh} ${stat.inoLow}`;
}
