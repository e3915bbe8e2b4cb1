import { S, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno, isWithin, joinPath } from "../../../os/mod.ts";
import type { Explanation } from "../../../services/policies/mod.ts";
import type { ConnectOptions } from "../../base/connect.ts";
import { homePath } from "../../base/home.ts";
import { nodeFolders } from "../../base/paths/in_folder.ts";
import { realPathOf } from "../../base/paths/in_mount.ts";
import { askIn } from "../../policies/ask.ts";
import type { AllowedNode } from "../../../services/mesh/mod.ts";
import type { ServerRow } from "../../../faces/client/control/mod.ts";

/** Bounds of the search, since an export may have millions of files. */
const SEARCH_MS = 5000;
const NAMED_MAX = 20;
const AT_ONCE = 64;

/** Warnings about the files at and below `top` that `node` may read, although their modes admit only the owner. */
export async function ownerOnlyWarnings(
  tree: Tree,
  node: string,
  top: string,
  closed: readonly string[] = [],
): Promise<string[]> {
  const signal = AbortSignal.timeout(SEARCH_MS);
  const mounts = await mountsOf(tree);
  const found: string[] = [];
  const folders: string[] = [];
  let isComplete = true;
  const skip = () => void (isComplete = false);

  // The export may still wait for an attestation. Then the node refuses everything, and cannot tell the files apart.
  const isInForce = await mayRead(tree, node, top);

  async function look(path: string): Promise<void> {
    // These show the same files again, or those of other nodes.
    if (path !== top && /^\/(n|x|snap)$/.test(path)) return;
    if (closed.includes(path)) return;
    const { mode } = await tree.stat(path, {}, signal);
    const isFolder = (mode & S.IFMT) === S.IFDIR;
    const isPrivate = (mode & 0o444) === 0o400 && !(isFolder && path === top);
    const isMounted = mounts.some((one) => one.path === path);
    if (isInForce && (isPrivate || isMounted) && !await mayRead(tree, node, path)) return;
    if (isPrivate) found.push(`${path}${isFolder ? "/" : ""} (mode 0${(mode & 0o777).toString(8)})`);
    else if (isFolder) folders.push(path);
  }

  async function search(folder: string): Promise<void> {
    const looking: Promise<void>[] = [];
    try {
      for await (const { name } of tree.list(folder, signal)) {
        if (found.length > NAMED_MAX || signal.aborted) return skip();
        looking.push(look(`${folder === "/" ? "" : folder}/${name}`).catch(skip));
        if (looking.length === AT_ONCE) await Promise.all(looking.splice(0));
      }
    } finally {
      await Promise.all(looking);
    }
  }

  await look(top);
  for (const folder of folders) {
    if (found.length > NAMED_MAX || signal.aborted) skip();
    else await search(folder).catch(skip);
  }

  const lines = found.length === 0 ? [] : [
    `Exports ignore modes, so ${node} may also read these owner-only files:`,
    ...found.sort().slice(0, NAMED_MAX).map((line) => `  ${line}`),
    ...found.length > NAMED_MAX ? ["  and more"] : [],
    `To keep one private, add a policy rule: { deny: all, who: "node:${node}", path: PATH }`,
  ];
  if (!isComplete && found.length <= NAMED_MAX) lines.push(uncheckedWarning(node, top));
  for (const { path, isOpen } of mounts) {
    if (!isOpen || !isWithin(path, top) && !isWithin(top, path)) {
      continue;
    }
    if (folders.length > 0) {
      lines.push(`Files that the server at ${path} does not list are included, and were not checked`);
    }
  }
  return lines;
}

/** Where served folders above the node's data directory show it. Other nodes cannot enter it there. */
export async function dataDirectoryPaths(tree: Tree, options: ConnectOptions): Promise<string[]> {
  if (options.addr !== undefined) return [];
  const home = realPathOf(homePath(options.home));
  const above = (await nodeFolders(tree)).served.filter(({ root }) => root !== home && isWithin(home, root));
  return above.map(({ root, path }) => joinPath(path, home.slice(root.length)));
}

export function uncheckedWarning(node: string, top: string): string {
  return `Not all of ${top} could be searched for owner-only files. Exports ignore modes, so ${node} may read those too`;
}

/** The same warnings for a server that was added or changed below existing exports. A resting server is not started for them. */
export async function serverWarnings(
  tree: Tree,
  { name, at, pid }: ServerRow,
  allowed: readonly AllowedNode[],
): Promise<string[]> {
  const lines: string[] = [];
  for (const mount of await mountsOf(tree)) {
    if (mount.path !== at && mount.path !== `/srv/${name}`) continue;
    for (const { node, paths } of allowed) {
      const searched = new Set<string>();
      for (const { path, require } of paths) {
        const top = isWithin(mount.path, path) ? mount.path : path;
        if (!isWithin(top, mount.path) || searched.has(top)) continue;
        if (!(require && mount.isOpen) && !await mayRead(tree, node, top)) continue;
        searched.add(top);
        const unchecked = [uncheckedWarning(node, top)];
        lines.push(
          ...pid === null ? unchecked : await ownerOnlyWarnings(tree, node, top).catch(() => unchecked),
        );
      }
    }
  }
  return lines;
}

async function mayRead(tree: Tree, node: string, path: string): Promise<boolean> {
  const explain = { who: `node:${node}`, may: "read", path };
  return (await askIn<Explanation>(tree, { explain })).effect === "allow";
}

async function mountsOf(tree: Tree): Promise<{ path: string; isOpen: boolean }[]> {
  const mounts: { path: string; members: { label: string }[] }[] = JSON.parse(
    await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/ns.json")) ?? "[]",
  );
  return mounts.map(({ path, members }) => ({ path, isOpen: members[0]?.label.endsWith("(open to peers)") }));
}
