import type { Tree } from "../../../9p/client_only.ts";
import { withUserFolder } from "../../../node/users/user_folder.ts";
import { isWithin, joinPath } from "../../../os/mod.ts";
import { type Meaning, realPathOf } from "./in_mount.ts";

/** The folders and files of this machine that a node shows in its tree. */
export interface NodeFolders {
  /** Synced folders and links, the innermost first. */
  readonly synced: readonly Meaning[];
  /** Also binds, whose source is a path of the tree: the name space lists both alike. */
  readonly served: readonly Meaning[];
  readonly isRootWritable: boolean;
}

/** Empty for other servers than a node. */
export async function nodeFolders(tree: Tree): Promise<NodeFolders> {
  const rowsOf = <T>(path: string): Promise<T[]> =>
    tree.readText(path).then((text) => [...JSON.parse(text)]).catch(() => []);
  const [synced, links, mounts] = await Promise.all([
    rowsOf<{ folder: string; path: string }>("/folders.json"),
    rowsOf<{ file: string; source: string }>("/links.json"),
    rowsOf<{ path: string; members?: { label: string; create: boolean }[] }>("/ns.json"),
  ]);
  const innermostFirst = (places: Meaning[]) =>
    places.filter(({ root, path }) => /^[/~]/.test(root) && typeof path === "string")
      .map(({ root, path }) => ({ root: realPathOf(withUserFolder(root)), path }))
      .sort((a, b) => b.root.length - a.root.length);
  const members = mounts.flatMap(({ path, members = [] }) => members.map((member) => ({ ...member, path })));
  return {
    synced: innermostFirst([
      ...synced.map(({ folder, path }) => ({ root: folder, path })),
      ...links.map(({ file, source }) => ({ root: file, path: source })),
    ]),
    served: innermostFirst(members.map(({ label, path }) => ({ root: label, path }))),
    isRootWritable: members.some(({ path, create }) => path === "/" && create),
  };
}

/** Synced folders and links come before served folders, since only they have a history. */
export async function inFolder(
  given: string,
  folders: NodeFolders | undefined,
  isInTree: (path: string) => Promise<boolean>,
  keepsLink = false,
): Promise<Meaning | undefined> {
  const real = realPathOf(given, keepsLink);
  for (const { root, path } of folders?.synced ?? []) {
    const below = real.slice(root.length);
    if (isWithin(real, root)) return { root, path: below === "" ? path : joinPath(path, below) };
    // A version of a linked file.
    if (real.startsWith(root) && /^@\d+$/.test(below)) return { root, path: path + below };
  }
  for (const { root, path } of folders?.served ?? []) {
    if (!isWithin(real, root) || root !== path && await isInTree(root)) continue;
    return { root, path: joinPath(path, real.slice(root.length)) };
  }
}
