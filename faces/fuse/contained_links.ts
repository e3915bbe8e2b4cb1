/**
 * The kernel follows a symlink on this machine. So one that another node wrote could lead a program to read or overwrite the
 * user's own files. A node refuses links that leave their place in its tree. This adds what only the mount knows: which part of
 * the tree it shows, and where.
 */
import {
  askLinkFacts,
  Errno,
  errnoOf,
  type LinkFacts,
  NineError,
  type RequestContext,
  staysBelow,
} from "../../9p/mod.ts";
import { isWithin } from "../../os/mod.ts";
import type { FileSystem } from "./file_system.ts";

/** The text of a link, or EPERM. See `SessionOptions` for `containsLinks`. */
export async function readContainedLink(
  fs: FileSystem,
  link: object,
  call: RequestContext,
  containsLinks: boolean | undefined,
): Promise<string> {
  const { server } = fs;
  const ask = () => fs.isNode ? askLinkFacts((name) => server.getxattr(link, name, call)) : undefined;
  let text: string;
  try {
    text = await server.readlink(link, call);
  } catch (thrown) {
    const facts = errnoOf(thrown) === Errno.EPERM ? await ask() : undefined;
    if (facts && (containsLinks === false || namesOwnPlace(fs, link, facts))) return facts.text;
    throw thrown;
  }
  if (containsLinks === false) return text;
  // The node's own check has covered these.
  if (containsLinks === undefined && (fs.showsWholeNode || text.startsWith("/"))) return text;
  const depth = foldersAbove(fs, link).length;
  if (staysBelow(text, depth)) return text;
  const facts = await ask();
  // In another node's folder, a link without a place lies in a bind of this node's own files, such as a Python environment.
  if (facts && facts.depth === undefined && fs.rootPath.startsWith("/n/")) return text;
  if (facts?.depth === undefined ? !containsLinks : facts.isFollowed && facts.climbs <= depth) return text;
  throw new NineError(
    "EPERM",
    `The link to ${text} may lead out of the mount. To follow such links on this machine, mount with --no-contain-links`,
  );
}

/** Whether the link leads back into its own place by the mount's absolute path, as `ln -s $PWD/file` makes it. */
function namesOwnPlace(fs: FileSystem, link: object, { text, depth = 0, mayNameTop }: LinkFacts): boolean {
  const { mountPoint } = fs.moves;
  if (!mountPoint || !mayNameTop || text.split("/").includes("..")) return false;
  const folders = foldersAbove(fs, link);
  return isWithin(text, [mountPoint, ...folders.slice(0, Math.max(0, folders.length - depth))].join("/"));
}

/** The names from the mount's top down to the link's folder. */
function foldersAbove({ server, rootPath }: FileSystem, link: object): string[] {
  const names: string[] = [];
  for (let dir = server.parent(link); server.parent(dir) !== dir; dir = server.parent(dir)) {
    names.push(server.name(dir));
  }
  return names.reverse().slice(rootPath.split("/").length - 1);
}
