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
  namesOf,
  NineError,
  Qt,
  type RequestContext,
  staysBelow,
} from "../../9p/mod.ts";
import { ignoreErrno, isWithin } from "../../os/mod.ts";
import type { FileSystem } from "./file_system.ts";
import { leadsToPrivate, type MountedFile } from "./link_end.ts";

/** The text of a link, or EPERM. See `SessionOptions` for `containsLinks`. */
export async function readContainedLink(
  fs: FileSystem,
  link: object,
  call: RequestContext,
  containsLinks: boolean | undefined,
): Promise<string> {
  const { server } = fs;
  const ask = () => fs.isNode ? askLinkFacts((name) => server.getxattr(link, name, call)) : undefined;
  // For a mount of NODE:PATH, containment is the default. Elsewhere the user has asked for it, also for their own links.
  const readsBack = !containsLinks || fs.rootPath.startsWith("/n/");
  const isReadBack = async (facts: LinkFacts | undefined) =>
    readsBack && facts?.isOfMount === true && await isHarmless(fs, link, facts, call);
  let text: string;
  try {
    text = await server.readlink(link, call);
  } catch (thrown) {
    const facts = errnoOf(thrown) === Errno.EPERM ? await ask() : undefined;
    if (facts && (containsLinks === false || namesOwnPlace(fs, link, facts))) return facts.text;
    if (await isReadBack(facts)) return facts!.text;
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
  if (await isReadBack(facts)) return text;
  throw new NineError(
    "EPERM",
    `The link to ${text} may lead out of the mount. To follow such links on this machine, mount with --no-contain-links`,
  );
}

/** The node keeps few records of links that nobody has asked about, so this asks about a new one that leaves the mount. */
export async function noteMadeLink(
  fs: FileSystem,
  link: object,
  text: string,
  call: RequestContext,
): Promise<void> {
  if (!fs.isNode || text.startsWith("/") || staysBelow(text, foldersAbove(fs, link).length)) return;
  // The link is made, and without the record it only has fewer rights.
  await askLinkFacts((name) => fs.server.getxattr(link, name, call)).catch(() => {});
}

/** Whether a link that a mount has made may be read back. Another node may have chosen its text, as with `git checkout`. */
async function isHarmless(
  fs: FileSystem,
  link: object,
  { text, depth = 0 }: LinkFacts,
  call: RequestContext,
): Promise<boolean> {
  const { server, inodes, moves: { mountPoint } } = fs;
  if (text.startsWith("/")) return text === "/dev/null";
  if (!mountPoint) return false;
  const folders = foldersAbove(fs, link);
  const placeOf = (names: readonly string[], depth: number) =>
    [...namesOf(fs.rootPath), ...names].slice(0, -depth || undefined).join("/");

  async function look(path: string): Promise<MountedFile | undefined> {
    const names = namesOf(path.slice(mountPoint!.length));
    let node: object | undefined = inodes.root.node;
    for (const name of names) {
      node = await ignoreErrno(["ENOENT"], Promise.try(() => server.walk(node!, name, call)));
      if (!node) return undefined;
    }
    const { type } = server.qid(node);
    const isLink = (type & Qt.SYMLINK) !== 0;
    const facts = await askLinkFacts((name) => server.getxattr(node, name, call));
    return {
      isDirectory: (type & Qt.DIR) !== 0,
      text: isLink ? facts?.text ?? "/" : undefined,
      isInPlace: facts?.depth !== undefined &&
        placeOf(isLink ? names.slice(0, -1) : names, facts.depth) === placeOf(folders, depth),
    };
  }

  const path = [mountPoint, ...folders, server.name(link)].join("/");
  // A way that cannot be looked at may lead anywhere.
  return !await leadsToPrivate({ path, text, mountPoint, look }).catch(() => true);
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
