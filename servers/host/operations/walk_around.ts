import { NineError } from "../../../9p/interface/mod.ts";
import type { RequestContext } from "../../../9p/mod.ts";
import type { Dentry } from "../dentry.ts";
import { path } from "../libc/cstring.ts";
import { stat, wordsOf } from "../libc/statx.ts";
import type { HostTree } from "../tree.ts";
import { walk } from "./names.ts";

/** The folders of the data directory that hold keys and passwords. Its other folders may be the user's own. */
const KEY_FOLDERS = ["mesh", "vaults", "secrets", "http", "agreed.d", "links.d"];

type Walk = (tree: HostTree, dir: Dentry, name: string, call: RequestContext) => Dentry;

/**
 * Returns a name lookup (9P's walk) that refuses the node's data directory, `home`, to everyone but the node's owner.
 * Exports ignore permission bits, so anyone who may read a served folder above it could otherwise read the node's keys.
 * The directory is recognised by its inode, since it may have several paths, and a folder above it may be renamed.
 */
export function walkAround(home: string): Walk {
  const atStart = identityAt(home);
  const harmless = new WeakSet<Dentry>();
  function refuseHome(tree: HostTree, dir: Dentry): void {
    tree.look(dir);
    const reached = lastIdentity();
    if (reached === atStart || reached === identityAt(home)) {
      throw new NineError(
        "EACCES",
        `${tree.pathOf(dir)} is the node's data directory, which only its owner may use`,
      );
    }
    if (harmless.has(dir)) return;
    if (KEY_FOLDERS.some((name) => reached === identityAt(`${home}/${name}`))) {
      throw new NineError(
        "EACCES",
        `${tree.pathOf(dir)} holds the node's keys, which only its owner may use`,
      );
    }
    harmless.add(dir);
  }
  return (tree, dir, name, { user }) => {
    const dentry = walk(tree, dir, name);
    if (user.standing === "owner" && user.scopes === undefined) return dentry;
    // A lookup can also begin in the directory or in a folder with keys, if that is served or bound itself.
    refuseHome(tree, dir);
    if (dentry.inode.isDir) refuseHome(tree, dentry);
    return dentry;
  };
}

function identityAt(folder: string): string | undefined {
  return wordsOf(path(folder)) && lastIdentity();
}

function lastIdentity(): string {
  return `${stat.device} ${stat.inoHigh} ${stat.inoLow}`;
}
