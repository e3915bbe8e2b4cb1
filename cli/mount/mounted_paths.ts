import { namesOf } from "../../9p/client_only.ts";
import { exists, isWithin, joinPath, resolvePath, statIfThere } from "../../os/mod.ts";
import { type Mounted, readMounts } from "../../servers/host/mounts/mount_table.ts";
import { Exit } from "../exit.ts";
import { reach, type Where } from "../reach.ts";

/** Paths in a node's tree, and the node. */
export interface Located {
  readonly paths: string[];
  readonly where: Where;
}

/**
 * Translates paths inside a mount, also relative ones, into paths of the tree. Without `--addr` and `--home`, the node is
 * the mounted one. Other paths are unchanged.
 */
export async function locate(given: readonly string[], where: Where): Promise<Located> {
  const mounts = readMounts();
  if (!mounts.some(isOfNode)) return { paths: [...given], where };
  const paths: string[] = [];
  const sources = new Set<string>();
  for (const path of given) {
    const found = await inMount(path, mounts);
    const isMounted = found !== undefined && !await isOfTree(path, found.mount, where);
    paths.push(isMounted ? found.path : path);
    if (isMounted) sources.add(found.mount.source);
  }
  if (sources.size === 0) return { paths, where };
  if (sources.size > 1) {
    throw new Exit("usage", "The paths are in mounts of different nodes: name one node's at a time");
  }
  const { addr, home } = where;
  return {
    paths,
    where: addr === undefined && home === undefined ? { addr: [...sources][0] } : { addr, home },
  };
}

function isOfNode({ type }: Mounted): boolean {
  return type === "fuse.lux9";
}

/** The end of the path need not be there: a removed file has a history. */
async function inMount(
  given: string,
  mounts: Mounted[],
): Promise<{ path: string; mount: Mounted } | undefined> {
  const names = resolvePath(given).split("/");
  const rest: string[] = [];
  while (names.length > 1 && !statIfThere(joinPath("/", ...names))?.isDirectory) rest.unshift(names.pop()!);
  const real = Deno.realPathSync(joinPath("/", ...names));
  const mount = mounts.findLast(({ path }) => isWithin(real, path));
  if (!mount || !isOfNode(mount)) return undefined;
  const { treePathOf }: typeof import("../../faces/fuse/mod.ts") = await import(
    import.meta.resolve("../../faces/fuse/mod.ts")
  );
  const inTree = treePathOf(real);
  return inTree === undefined ? undefined : { path: joinPath(inTree, ...rest), mount };
}

/** A path that can be read both ways is one of the tree, as it is without a mount: `data/notes`, or `/mnt/x` with a bind at `/mnt`. */
async function isOfTree(given: string, mount: Mounted, where: Where): Promise<boolean> {
  const [first] = given.split("/");
  if (!given.startsWith("/") && exists(first)) return false;
  const start = given.startsWith("/")
    ? namesOf(given).slice(0, Math.max(1, namesOf(mount.path).length))
    : [first];
  try {
    await using tree = await reach(where);
    await using _file = await tree.walk(start.join("/"));
    return true;
  } catch {
    return false;
  }
}
