import { formatAddress, namesOf, pathOf, type Tree } from "../../../9p/client_only.ts";
import { exists } from "../../../os/mod.ts";
import { Exit } from "../exit.ts";
import { homeOf } from "../home.ts";
import { socketOf } from "../../../node/home/folder.ts";
import { note, shellWord, visible } from "../output.ts";
import { addressOf, type ConnectOptions, connectToNode } from "../connect.ts";
import { saysYes } from "../terminal/confirmed.ts";
import { cleanPath } from "../tree_paths.ts";
import { inFolder, type NodeFolders, nodeFolders } from "./in_folder.ts";
import { inMount, type Meaning, realPathOf } from "./in_mount.ts";
import type { Located, PathUse } from "./path_use.ts";

/** The node that the options name. */
interface NamedNode {
  has(names: readonly string[]): Promise<boolean>;
  folders(): Promise<NodeFolders | undefined>;
}

/** Decides for each path between the tree and this machine. A path without a use is one of the tree. */
export async function chooseMeanings(
  given: readonly { path: string; use?: PathUse }[],
  options: ConnectOptions,
): Promise<Located> {
  const { addr, home, aname } = options;
  const mounted = await Promise.all(
    given.map(async ({ path, use }) =>
      use && (use.keepsLink && await inMount(path, true) || await inMount(path))
    ),
  );
  const hasMounts = mounted.some(Boolean);
  // The folders of another machine are not ours, and a part of a tree has other paths.
  const hasFolders = aname === undefined && !addr?.startsWith("mesh!") && addressOf(options).net === "unix";
  if (!hasMounts && !hasFolders) return { paths: given.map(({ path }) => path), connectOptions: options };
  await using tree: Tree | undefined = await connectToNode(options).catch((thrown) => {
    if (!hasMounts) throw thrown;
    return undefined;
  });
  let folders: Promise<NodeFolders> | undefined;
  const node: NamedNode = {
    has: async (names) =>
      await tree?.walk(pathOf(names)).then((file) => file.close()).then(() => true, () => false) ?? false,
    folders: async () => tree && hasFolders ? await (folders ??= nodeFolders(tree)) : undefined,
  };
  const chosen: (Meaning | undefined)[] = [];
  for (const [i, { path, use }] of given.entries()) {
    chosen.push(use && await choose(path, use, mounted[i], node));
  }

  const paths = chosen.map((meaning, i) => meaning?.path ?? given[i].path);
  const sources = new Set(chosen.flatMap((meaning) => meaning?.addr ?? []));
  if (sources.size === 0) return { paths, connectOptions: options };
  const other = [...sources].find((source) => !isSameNode(source, options));
  if (other === undefined) return { paths, connectOptions: { addr, home } };
  if (sources.size > 1) {
    throw new Exit("usage", "The paths are in mounts of different nodes: name one node's at a time");
  }
  const isNamed = addr !== undefined || home !== undefined;
  const isMixed = isNamed || chosen.some((meaning) => meaning?.addr === undefined);
  if (given.some(({ use }) => use?.keepsNode || use?.changes && isMixed)) {
    throw new Exit(
      "failed",
      visible(
        `The mount is of ${other}, which may be another node: name that node, and write ${
          paths.map(shellWord).join(" ")
        }`,
      ),
    );
  }
  return { paths, connectOptions: isNamed ? { addr, home } : { addr: other } };
}

/** The meaning on this machine, or undefined if the path is one of the tree. */
async function choose(
  given: string,
  use: PathUse,
  mounted: Meaning | undefined,
  node: NamedNode,
): Promise<Meaning | undefined> {
  const names = namesOf(given);
  const isRelative = !given.startsWith("/");
  const startsHere = exists(isRelative ? given.split("/")[0] : pathOf(names.slice(0, 2)));
  if (use.prefersHere && mounted?.isOwnMount && isRelative && startsHere) return mounted;
  if (!startsHere && !use.isStrict && await node.has(names.slice(0, 1))) return undefined;
  const inFolders = async (keepsLink: boolean) =>
    await inFolder(given, await node.folders(), (path) => node.has(namesOf(path)), keepsLink);
  const here = mounted ?? (use.keepsLink && await inFolders(true) || await inFolders(false));
  if (here === undefined) return undefined;
  if (names.length === 0 && use.needsVolume) return here;
  if (!await isOfTree(given, use, here, node)) return here;
  if (here.path === cleanPath(given)) return undefined;

  const [ofTree, ofMachine] = [cleanPath(given), here.path].map(shellWord);
  const both = visible(
    `${given} has two meanings: ${ofTree} of the tree, and this machine's path, which is ${ofMachine} in the tree`,
  );
  if (use.isStrict) {
    const way = isRelative
      ? "Write one of these"
      : `Write the second, or ${visible(shellWord(`/${cleanPath(given)}`))} for the first`;
    throw new Exit("usage", `${both}. ${way}`);
  }
  if (!exists(given) || !Deno.stderr.isTerminal()) return undefined;
  if (!use.changes || !Deno.stdin.isTerminal()) note(`${both}. The first is used`);
  else if (!saysYes(`${both}. Use the first?`)) throw new Exit("failed", "Nothing was changed");
  return undefined;
}

async function isOfTree(given: string, use: PathUse, here: Meaning, node: NamedNode): Promise<boolean> {
  const names = namesOf(given);
  const depth = given.startsWith("/") ? Math.max(1, namesOf(here.root).length) : 1;
  if (use.isStrict || use.prefersHere && here.isOwnMount) return await node.has(names.slice(0, depth));
  // The command may create the path in the tree.
  if (use.changes && !use.mustExist) {
    // Machines keep folders in /srv too. In the tree, files there are always below an existing server.
    if (names[0] === "srv") return await node.has(names.slice(0, 2));
    return await node.has(names.slice(0, 1)) || (await node.folders())?.isRootWritable === true;
  }
  return await node.has(names.slice(0, depth)) && (!exists(given) || await node.has(names));
}

/** Whether a mount's server is the node that the options name. */
export function isSameNode(source: string, options: ConnectOptions): boolean {
  const address = addressOf({ addr: source });
  return formatAddress(address) === formatAddress(addressOf(options)) ||
    address.net === "unix" && options.addr === undefined &&
      realPathOf(address.path) === realPathOf(socketOf(homeOf(options.home)));
}
