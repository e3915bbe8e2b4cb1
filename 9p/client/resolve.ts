import { Qt } from "../qid.ts";
import { askLinkFacts, type LinkFacts } from "../link_facts.ts";
import { Errno, errnoOf, isWithin, NineError } from "../../os/mod.ts";
import { RemoteFile } from "./remote_file.ts";
import { namesOf, pathOf } from "./path.ts";
import { walkUntilLink } from "./walk.ts";

/** path_resolution(7): more symbolic links than this on one way are a loop. */
const LINKS_MAX = 40;

/**
 * Walks to a path and follows symbolic links, which is the client's work in 9P; an absolute target starts at the tree's
 * root, or at that of the other node. The last name is followed only where `follow` says so. ELOOP after 40 links.
 */
export async function resolve(
  root: RemoteFile,
  path: string,
  follow: boolean,
  signal?: AbortSignal,
): Promise<RemoteFile> {
  return (await resolveNames(root, path, follow, signal)).file;
}

/** The path without links of the file that `resolve` finds. */
export async function realPath(root: RemoteFile, path: string, signal?: AbortSignal): Promise<string> {
  const { file, names } = await resolveNames(root, path, true, signal);
  file.letGo();
  return pathOf(names);
}

/** The text of a link for showing or storing it, also if the node does not let clients follow it. */
export async function linkText(link: RemoteFile, signal?: AbortSignal): Promise<string> {
  return await readlinkOr(link, () => true, signal);
}

async function resolveNames(
  root: RemoteFile,
  path: string,
  follow: boolean,
  signal?: AbortSignal,
): Promise<{ file: RemoteFile; names: string[] }> {
  let names = namesOf(path);
  for (let links = 0; links <= LINKS_MAX; links++) {
    const end = await walkUntilLink(root, names, signal);
    const at = end instanceof RemoteFile ? names.length - 1 : end.at;
    if (end instanceof RemoteFile) {
      const isLink = (end.qid.type & Qt.SYMLINK) !== 0 && root.client.dialect !== "9P2000";
      if (!isLink || !follow) return { file: end, names };
    }
    await using link = end instanceof RemoteFile ? end : await root.walk(names.slice(0, at + 1), signal);
    const target = await readlinkOr(link, ({ staysInTree }) => staysInTree, signal);
    names = namesOf([...targetOf(names.slice(0, at), target), ...names.slice(at + 1)].join("/"));
  }
  throw new NineError("ELOOP", `More than ${LINKS_MAX} symbolic links on the way to ${JSON.stringify(path)}`);
}

/** Reads a link. If the node refuses that, `accepts` decides by the link's facts. */
async function readlinkOr(
  link: RemoteFile,
  accepts: (facts: LinkFacts) => boolean,
  signal?: AbortSignal,
): Promise<string> {
  try {
    return await link.readlink(signal);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EPERM) throw thrown;
    const facts = await askLinkFacts((name) => link.getxattr(name, signal));
    if (!facts || !accepts(facts)) throw thrown;
    return facts.text;
  }
}

/** A link below `/n/NODE` means that node's files. If it led to this node's, a copy could hand them to the other node. */
function targetOf(folder: readonly string[], target: string): string[] {
  const [top = ""] = /^(\/x\/[^/]+)?\/n\/[^/]+/.exec(pathOf(folder)) ?? [];
  if (target.startsWith("/")) {
    const path = pathOf(namesOf(target));
    return namesOf(top === "" || isWithin(path, top) ? path : top + path);
  }
  const names = namesOf([...folder, target].join("/"));
  if (top === "" || isWithin(pathOf(names), top)) return names;
  throw new NineError(
    "EPERM",
    `A link in ${pathOf(folder)} leads to ${JSON.stringify(target)}, which is outside ${top}`,
  );
}
